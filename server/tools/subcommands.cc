// SPDX-License-Identifier: Apache-2.0
#include "server/tools/subcommands.h"

#include <algorithm>
#include <iostream>
#include <utility>

#include "server/tools/failure.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

// The item called `name`, or else all whose names begin with it.
template <class Item>
std::vector<const Item*> MatchAbbreviation(std::span<const Item> items, std::string_view name) {
  std::vector<const Item*> matches;
  for (const Item& item : items) {
    if (item.name == name) return {&item};
    if (!name.empty() && item.name.starts_with(name)) matches.push_back(&item);
  }
  return matches;
}

// Rewrites a subcommand's arguments as "--name" and "--name=value". Throws Failure.
class ArgumentExpander {
 public:
  ArgumentExpander(const Subcommand& command, std::span<const std::string> arguments)
      : specs_(command.options.begin(), command.options.end()),
        letters_(std::string(command.letters) + " h=help"),
        operand_(command.operand),
        rest_(arguments) {
    specs_.push_back({"help", Takes::kNothing, "", ""});
  }

  Arguments Expand() && {
    while (!rest_.empty()) {
      const std::string_view argument = Next();
      if (argument == "--" && rest_.empty()) break;
      if (argument.empty()) continue;  // an unset variable in quotes
      if (argument.size() < 2 || !argument.starts_with('-')) {
        if (operand_.empty()) throw Unrecognized(argument);
        Add(ByName(operand_), argument);
      } else if (argument.starts_with("--")) {
        AddLongOption(argument.substr(2));
      } else {
        AddLetters(argument.substr(1));
      }
    }
    return std::move(expanded_);
  }

 private:
  static Failure Unrecognized(std::string_view argument) {
    return IllegalArgument("unrecognized arguments: '" + std::string(argument) + "'");
  }

  std::string_view Next() {
    const std::string_view argument = rest_.front();
    rest_ = rest_.subspan(1);
    return argument;
  }

  const OptionSpec& ByName(std::string_view name) const {
    const auto matches =
        MatchAbbreviation<OptionSpec>(specs_, name == "broker-list" ? "bootstrap-server" : name);
    if (matches.empty()) throw Unrecognized("--" + std::string(name));
    if (matches.size() == 1) return *matches.front();
    const auto dashed = [](const OptionSpec* spec) { return "--" + std::string(spec->name); };
    throw IllegalArgument("ambiguous option: --" + std::string(name) + " could match " +
                          Join(matches, ", ", dashed));
  }

  const OptionSpec& ByLetter(char letter) const {
    for (const std::string_view pair : Split(letters_, ' ')) {
      if (pair.starts_with(letter)) return ByName(pair.substr(2));
    }
    throw Unrecognized(std::string{'-', letter});
  }

  void AddLongOption(std::string_view text) {
    const std::string_view name = text.substr(0, text.find('='));
    Add(ByName(name), text.substr(name.size()));
  }

  // "c", "cFILE" or "c=FILE", after any number of flags: "gsc".
  void AddLetters(std::string_view text) {
    while (!text.empty()) {
      const OptionSpec& spec = ByLetter(text.front());
      text.remove_prefix(1);
      if (spec.takes != Takes::kNothing) return Add(spec, text);
      Add(spec, "");
    }
  }

  // `attached` is what follows the option within its argument.
  void Add(const OptionSpec& spec, std::string_view attached) {
    std::string option = "--" + std::string(spec.name);
    if (spec.takes == Takes::kNothing) {
      if (!attached.empty()) throw IllegalArgument("argument " + option + ": takes no value");
    } else if (!attached.empty()) {
      option.append(attached.starts_with('=') ? "" : "=").append(attached);
    } else if (!rest_.empty() && !rest_.front().starts_with("--")) {
      option.append("=").append(Next());
    } else {
      throw IllegalArgument("argument " + option + ": expected one argument");
    }
    expanded_.push_back(std::move(option));
  }

  std::vector<OptionSpec> specs_;
  std::string letters_;
  std::string_view operand_;
  std::span<const std::string> rest_;
  Arguments expanded_;
};

}  // namespace

Arguments WithCommandFirst(const Arguments& arguments) {
  std::size_t at = 0;
  while (at < arguments.size() && arguments[at].starts_with("--")) {
    at += arguments[at].contains('=') || arguments[at] == "--help" ? 1 : 2;
  }
  if (at >= arguments.size()) return arguments;
  Arguments ordered = arguments;
  std::ranges::rotate(ordered.begin(), ordered.begin() + static_cast<std::ptrdiff_t>(at),
                      ordered.begin() + static_cast<std::ptrdiff_t>(at) + 1);
  return ordered;
}

SubcommandLine::SubcommandLine(std::string_view program, std::string_view about,
                               std::span<const Subcommand> subcommands, const Arguments& arguments)
    : program_(program), subcommands_(subcommands) {
  if (!arguments.empty() && (arguments[0] == "-h" || arguments[0] == "--help")) Help(about);
  if (arguments.empty()) Refuse("too few arguments");
  const auto matches = MatchAbbreviation(subcommands, arguments[0]);
  if (matches.size() != 1) {
    Refuse("invalid choice: '" + arguments[0] + "' (choose from " +
           Join(subcommands, ", ",
                [](const Subcommand& known) { return "'" + std::string(known.name) + "'"; }) +
           ")");
  }
  subcommand_ = matches.front();
  try {
    const Arguments rest = ArgumentExpander(*subcommand_, std::span(arguments).subspan(1)).Expand();
    options_.emplace(subcommand_->options, rest, Options::OnMistake::kThrow);
    options_->LetLastValueWin();
  } catch (const Failure& mistake) {
    Refuse(mistake.message());
  }
  if (options_->Has("help")) Help(subcommand_->help);
  CheckRequired();
}

void SubcommandLine::CheckRequired() const {
  for (const std::string_view names : Split(subcommand_->required, ' ')) {
    if (names.empty()) continue;
    const std::vector<std::string_view> choices = Split(names, '|');
    const auto given =
        std::ranges::count_if(choices, [this](auto name) { return options_->Has(name); });
    const auto dashed = [](std::string_view name) { return "--" + std::string(name); };
    if (given > 1) {
      Refuse("argument " + dashed(choices[1]) + ": not allowed with argument " +
             dashed(choices[0]));
    }
    if (given == 1) continue;
    if (choices.size() == 1) Refuse("argument " + dashed(names) + " is required");
    Refuse("one of the arguments " + Join(choices, " ", dashed) + " is required");
  }
}

void SubcommandLine::Refuse(std::string_view message) const {
  std::cerr << "usage: " << program_ << " "
            << (subcommand_ == nullptr
                    ? "{" +
                          Join(subcommands_, ",",
                               [](const Subcommand& known) { return std::string(known.name); }) +
                          "}"
                    : std::string(subcommand_->name))
            << " ...\n"
            << program_ << ": error: " << message << "\n";
  throw Exit{1};
}

void SubcommandLine::Help(std::string_view about) const {
  std::cout << about << "\n\n";
  if (subcommand_ != nullptr) {
    std::cout << options_->Usage();
  } else {
    for (const Subcommand& known : subcommands_) {
      std::cout << "  " << Padded(known.name, 23) << " " << known.help << "\n";
    }
  }
  throw Exit{0};
}

}  // namespace gneiss::tools
