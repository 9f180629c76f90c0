// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "server/tools/options.h"

namespace gneiss::tools {

// kafka-cluster, kafka-storage and others have commands, each with options of its own, some of
// which have a letter too: `kafka-storage format -t ID -c FILE`. Unlike the other tools, they take
// unique prefixes of commands and options, let the last value win, and refuse stray arguments.
struct Subcommand {
  std::string_view name;
  std::string_view help;
  std::span<const OptionSpec> options;
  std::string_view required;   // names with blanks between them; "a|b": exactly one of the two
  std::string_view letters;    // "c=config t=cluster-id"
  std::string_view operand{};  // the option whose values may also stand alone
};

// For tools whose connection's options stand before the command.
Arguments WithCommandFirst(const Arguments& arguments);

class SubcommandLine {
 public:
  // Ends the tool with 0 for -h and --help, and with 1 for a mistake.
  SubcommandLine(std::string_view program, std::string_view about,
                 std::span<const Subcommand> subcommands, const Arguments& arguments);

  std::string_view command() const { return subcommand_->name; }
  const Options& options() const { return *options_; }

 private:
  [[noreturn]] void Refuse(std::string_view message) const;
  [[noreturn]] void Help(std::string_view about) const;
  void CheckRequired() const;

  std::string_view program_;
  std::span<const Subcommand> subcommands_;
  const Subcommand* subcommand_ = nullptr;
  std::optional<Options> options_;
};

}  // namespace gneiss::tools
