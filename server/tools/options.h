// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/tools/failure.h"

namespace gneiss::tools {

using Arguments = std::vector<std::string>;  // without the tool's name

enum class Takes { kNothing, kValue, kMaybeValue };

struct OptionSpec {
  std::string_view name;  // without dashes
  Takes takes = Takes::kNothing;
  std::string_view value_name;  // for the usage
  std::string_view help;
};

// Both lists, sorted by name.
std::vector<OptionSpec> MergeOptions(std::span<const OptionSpec> common,
                                     std::span<const OptionSpec> own);

// Options reads a command line by the rules of Kafka's tools: --name value, --name=value, and one
// dash as good as two. Unlike there, a stray word is a mistake.
class Options {
 public:
  // Both kinds of mistakes end the tool with exit code 1; some of Kafka's tools print their usage
  // for them and some only the mistake.
  enum class OnMistake { kThrow, kUsage };

  Options(std::span<const OptionSpec> specs, const Arguments& arguments, OnMistake on_mistake);

  // Prints `about` and the usage if help or nothing was asked for, the version for --version, and
  // ends the tool in both cases.
  void AnswerHelpAndVersion(std::string_view about) const;

  // From now on, Find() returns the last of several values.
  void LetLastValueWin() { last_value_wins_ = true; }

  bool Has(std::string_view name) const;  // also for a name with an empty value
  // The only value. Throws if there are several. Nothing: not given, or given without a value.
  std::optional<std::string> Find(std::string_view name) const;
  std::string Get(std::string_view name, std::string_view fallback = "") const;
  std::optional<std::int32_t> FindInt(std::string_view name) const;
  std::optional<std::int64_t> FindLong(std::string_view name) const;
  std::vector<std::string> All(std::string_view name) const;
  // The names of all that was given, in order, repeated if they were repeated.
  const std::vector<std::string_view>& order() const { return order_; }

  // Prints the message and the usage to stderr and ends the tool.
  [[noreturn]] void Refuse(std::string_view message) const;
  // Refuse if one is missing, or if `used` is there and one of the others too.
  void Require(std::initializer_list<std::string_view> names) const;
  void Forbid(std::string_view used, std::initializer_list<std::string_view> others) const;
  std::string Usage() const;  // a line or more for each option

 private:
  void Read(const Arguments& arguments);
  const OptionSpec* SpecOf(std::string_view name) const;

  std::span<const OptionSpec> specs_;
  bool empty_;
  bool last_value_wins_ = false;
  std::map<std::string_view, std::vector<std::string>> values_;
  std::vector<std::string_view> order_;
};

// "key=value" each; without a "=" the value is empty.
std::map<std::string, std::string> ParseProperties(const std::vector<std::string>& pairs);

// Nothing if it is no number, or none that fits.
std::optional<std::int64_t> ParseLong(std::string_view text);
std::optional<std::int32_t> ParseInt(std::string_view text);
std::int32_t ParseIntOrThrow(std::string_view text);

// For a value that is not of the option's type.
Failure UnfitValue(std::string_view option, const std::string& text);

}  // namespace gneiss::tools
