// SPDX-License-Identifier: Apache-2.0
#include "server/tools/options.h"

#include <algorithm>
#include <iostream>
#include <utility>

#include "server/base/text.h"
#include "server/tools/failure.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

constexpr std::size_t kHelpColumn = 41;
constexpr std::size_t kUsageWidth = 80;

// The options that every tool has.
constexpr OptionSpec kCommonOptions[] = {
    {"help", Takes::kNothing, "", "Print this text."},
    {"version", Takes::kNothing, "", "Print the version."},
};

// Tutorials of years ago still have it.
constexpr std::string_view kInsteadOfZooKeeper =
    ": Kafka has no ZooKeeper since 4.0; say --bootstrap-server host:port";

// `kind` is the class of the library that Kafka's tools read their options with.
Failure Mistake(std::string_view kind, std::string message) {
  return {"joptsimple." + std::string(kind) + "Exception", std::move(message)};
}

bool LooksLikeAnOption(std::string_view argument) {
  return argument.size() > 1 && argument.front() == '-';
}

std::string UsageLine(const OptionSpec& spec) {
  std::string line = "--" + std::string(spec.name);
  if (spec.takes != Takes::kNothing) {
    const bool maybe = spec.takes == Takes::kMaybeValue;
    line += (maybe ? " [" : " <") + std::string(spec.value_name) + (maybe ? "]" : ">");
  }
  if (line.size() + 1 > kHelpColumn) line += "\n";
  const std::size_t used = line.ends_with('\n') ? 0 : line.size();
  line.append(kHelpColumn - used, ' ');
  std::size_t column = kHelpColumn;
  for (const std::string_view word : Split(spec.help, ' ')) {
    if (column + word.size() + 1 > kUsageWidth) {
      line += "\n" + std::string(kHelpColumn + 2, ' ');
      column = kHelpColumn + 2;
    }
    line += std::string(word) + " ";
    column += word.size() + 1;
  }
  line.pop_back();
  return line + "\n";
}

}  // namespace

std::vector<OptionSpec> MergeOptions(std::span<const OptionSpec> common,
                                     std::span<const OptionSpec> own) {
  std::vector<OptionSpec> specs(own.begin(), own.end());
  specs.insert(specs.end(), std::begin(common), std::end(common));
  std::ranges::sort(specs, {}, &OptionSpec::name);
  return specs;
}

Options::Options(std::span<const OptionSpec> specs, const Arguments& arguments,
                 OnMistake on_mistake)
    : specs_(specs), empty_(arguments.empty()) {
  try {
    Read(arguments);
  } catch (const Failure& mistake) {
    if (on_mistake == OnMistake::kThrow) throw;
    Refuse(mistake.message());
  }
}

const OptionSpec* Options::SpecOf(std::string_view name) const {
  for (const std::span<const OptionSpec> specs :
       {specs_, std::span<const OptionSpec>(kCommonOptions)}) {
    const auto spec = std::ranges::find(specs, name, &OptionSpec::name);
    if (spec != specs.end()) return &*spec;
  }
  // Its name before Kafka 4, which many scripts still say.
  return name == "broker-list" ? SpecOf("bootstrap-server") : nullptr;
}

void Options::Read(const Arguments& arguments) {
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    std::string_view argument = arguments[i];
    if (argument == "--" || Trim(argument).empty()) continue;
    if (!LooksLikeAnOption(argument)) {
      throw Mistake("UnrecognizedOption", "'" + server::Quotable(argument) +
                                              "' belongs to no option. Repeat the option for each "
                                              "value, and quote a value that has spaces");
    }
    argument.remove_prefix(argument.starts_with("--") ? 2 : 1);
    const std::size_t equals = argument.find('=');
    const std::string_view name = argument.substr(0, equals);
    const OptionSpec* spec = SpecOf(name);
    if (spec == nullptr) {
      std::string message = std::string(name) + " is not a recognized option";
      if (name == "zookeeper") message += kInsteadOfZooKeeper;
      throw Mistake("UnrecognizedOption", std::move(message));
    }
    order_.push_back(spec->name);
    std::vector<std::string>& values = values_[spec->name];
    if (spec->takes == Takes::kNothing) {
      if (i + 1 < arguments.size() && arguments[i + 1] == "true") ++i;
      if (equals == std::string_view::npos || argument.substr(equals + 1) == "true") continue;
      throw Mistake("UnrecognizedOption", "Option " + std::string(name) + " takes no value");
    }
    if (equals != std::string_view::npos) {
      values.emplace_back(argument.substr(equals + 1));
    } else if (spec->takes == Takes::kValue) {
      if (++i == arguments.size()) {
        throw Mistake("OptionMissingRequiredArgument",
                      "Option " + std::string(name) + " requires an argument");
      }
      values.push_back(arguments[i]);
    } else if (i + 1 < arguments.size() && !LooksLikeAnOption(arguments[i + 1])) {
      values.push_back(arguments[++i]);
    }
  }
}

void Options::AnswerHelpAndVersion(std::string_view about) const {
  if (empty_ || Has("help")) Refuse(about);
  if (!Has("version")) return;
  std::cout << kVersionText << "\n";
  throw Exit{0};
}

bool Options::Has(std::string_view name) const { return values_.contains(name); }

std::optional<std::string> Options::Find(std::string_view name) const {
  const auto found = values_.find(name);
  if (found == values_.end() || found->second.empty()) return std::nullopt;
  if (found->second.size() > 1 && !last_value_wins_) {
    throw Mistake("MultipleArgumentsForOption", "Found multiple arguments for option " +
                                                    std::string(name) +
                                                    ", but you asked for only one");
  }
  return found->second.back();
}

std::string Options::Get(std::string_view name, std::string_view fallback) const {
  return Find(name).value_or(std::string(fallback));
}

std::optional<std::int64_t> Options::FindLong(std::string_view name) const {
  const std::optional<std::string> text = Find(name);
  if (!text) return std::nullopt;
  const std::optional<std::int64_t> number = ParseLong(*text);
  if (!number) {
    throw UnfitValue(name, *text);
  }
  return number;
}

std::optional<std::int32_t> Options::FindInt(std::string_view name) const {
  const std::optional<std::int64_t> number = FindLong(name);
  if (!number) return std::nullopt;
  const std::optional<std::int32_t> fitting = ParseInt(std::to_string(*number));
  if (!fitting) {
    throw UnfitValue(name, *Find(name));
  }
  return fitting;
}

std::vector<std::string> Options::All(std::string_view name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? std::vector<std::string>() : found->second;
}

void Options::Refuse(std::string_view message) const {
  std::string usage = Usage();
  std::cout.flush();
  std::cerr << message << "\n" << usage;
  throw Exit{1};
}

void Options::Require(std::initializer_list<std::string_view> names) const {
  for (const std::string_view name : names) {
    if (!Has(name)) Refuse("Missing required argument \"[" + std::string(name) + "]\"");
  }
}

void Options::Forbid(std::string_view used, std::initializer_list<std::string_view> others) const {
  if (!Has(used)) return;
  for (const std::string_view other : others) {
    if (Has(other)) {
      Refuse("Option \"[" + std::string(used) + "]\" can't be used with option \"[" +
             std::string(other) + "]\"");
    }
  }
}

std::string Options::Usage() const {
  std::string usage = "Option";
  usage.append(kHelpColumn - usage.size(), ' ') += "Description\n";
  std::string line(std::string_view("Option").size(), '-');
  usage += line.append(kHelpColumn - line.size(), ' ') + "-----------\n";
  std::vector<OptionSpec> all(specs_.begin(), specs_.end());
  all.insert(all.end(), std::begin(kCommonOptions), std::end(kCommonOptions));
  std::ranges::sort(all, {}, &OptionSpec::name);
  for (const OptionSpec& spec : all) usage += UsageLine(spec);
  return usage;
}

std::map<std::string, std::string> ParseProperties(const std::vector<std::string>& pairs) {
  std::map<std::string, std::string> properties;
  for (const std::string& pair : pairs) {
    const std::size_t equals = pair.find('=');
    properties[pair.substr(0, equals)] = equals == std::string::npos ? "" : pair.substr(equals + 1);
  }
  return properties;
}

std::optional<std::int64_t> ParseLong(std::string_view text) {
  return server::ParseJavaNumber<std::int64_t>(text);
}

std::optional<std::int32_t> ParseInt(std::string_view text) {
  return server::ParseJavaNumber<std::int32_t>(text);
}

std::int32_t ParseIntOrThrow(std::string_view text) {
  if (const std::optional<std::int32_t> number = ParseInt(text)) return *number;
  throw Failure("java.lang.NumberFormatException",
                "For input string: \"" + std::string(text) + "\"");
}

Failure UnfitValue(std::string_view option, const std::string& text) {
  return Mistake("OptionArgumentConversion",
                 "Cannot parse argument '" + text + "' of option " + std::string(option));
}

}  // namespace gneiss::tools
