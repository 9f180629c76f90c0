// SPDX-License-Identifier: Apache-2.0
#include "server/commands/arguments.h"

#include <algorithm>
#include <cstring>
#include <fstream>
#include <utility>

#include <gflags/gflags.h>

#include "protocol/base/nearest_name.h"
#include "protocol/base/utf8.h"
#include "server/base/text.h"
#include "server/config/config_schema.h"

namespace gneiss::server {
namespace {

// `flag` is --set or Kafka's --override.
Status AddSetting(const std::string& flag, std::string_view setting, ConfigMap& settings) {
  const std::size_t equals = setting.find('=');
  if (equals == std::string_view::npos || equals == 0) {
    return Fail(Errc::kInvalidArgument, "--" + flag + "=" + std::string(setting) +
                                            ": a setting is name=value, in one word");
  }
  const std::string name(setting.substr(0, equals));
  if (!IsUtf8(setting))
    return Fail(Errc::kInvalidArgument, "--" + flag + "=" + Quotable(name) + " is not UTF-8");
  settings[name] = setting.substr(equals + 1);
  return {};
}

Status AddScramUser(std::string_view text, std::vector<ScramUser>& users) {
  Result<ScramUser> user = ParseScramUser(text);
  if (!user) return Fail(Errc::kInvalidArgument, "--add_scram: " + user.error().detail);
  users.push_back(std::move(*user));
  return {};
}

// One user on each line. It may be a pipe.
Status AddScramUsersOf(const std::string& path, std::vector<ScramUser>& users) {
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    const std::string_view text = Trim(line);
    if (!text.empty() && !text.starts_with('#')) GNEISS_RETURN_IF_ERROR(AddScramUser(text, users));
  }
  if (file.eof()) return {};
  return Fail(Errc::kInvalidArgument, "--add_scram_file=" + path + ": the file cannot be read");
}

// `word` ends in `assignment`, NAME=VALUE. What is no known setting counts as a secret.
void HideSecret(char* word, std::string_view assignment) {
  const std::size_t equals = assignment.find('=');
  if (equals == assignment.npos || !IsSensitive(BrokerKeyOf(assignment.substr(0, equals)))) return;
  const std::size_t size = assignment.size() - equals - 1;
  std::fill_n(word + std::strlen(word) - size, size, '*');
}

bool FindFlag(const std::string& name, gflags::CommandLineFlagInfo& info) {
  if (gflags::GetCommandLineFlagInfo(name.c_str(), &info)) return true;
  return name.starts_with("no") && gflags::GetCommandLineFlagInfo(name.c_str() + 2, &info) &&
         info.type == "bool";
}

// gflags ends the process upon such a flag, and names no other.
Error UnknownFlag(const std::string& name, std::span<const std::string_view> known) {
  std::string text = "unknown flag --" + name;
  if (name == "port" || name == "host") {
    return {Errc::kInvalidArgument, text + "; say --listeners=PLAINTEXT://HOST:PORT"};
  }
  if (name == "daemon") {
    return {Errc::kInvalidArgument, text + "; a service manager keeps it running, or a shell's &"};
  }
  if (name.contains('.')) {
    return {Errc::kInvalidArgument,
            text + "; settings by Kafka's names are given as --set=" + name + "=..."};
  }
  const std::string_view nearest = NearestName(name, known);
  text += nearest.empty() ? "." : "; did you mean --" + std::string(nearest) + "?";
  return {Errc::kInvalidArgument, text + " See gneiss --help"};
}

// As commands are written.
bool IsName(std::string_view word) {
  return std::ranges::all_of(word, [](char c) { return (c >= 'a' && c <= 'z') || c == '-'; });
}

// Reads the words one after the other.
class Sorter {
 public:
  Sorter(int argc, char** argv, std::span<const std::string_view> flag_names)
      : argc_(argc), argv_(argv), flag_names_(flag_names) {
    sorted_.flags.push_back(argv[0]);
  }

  Result<Arguments> Sort() {
    for (at_ = 1; at_ < argc_; ++at_) {
      const std::string_view text = argv_[at_];
      if (!text.starts_with('-')) {
        sorted_.words.emplace_back(text);
        HideSecret(argv_[at_], text);  // `gneiss container` takes variables as words
      } else if (argc_ == 2 && (text == "-v" || text == "-V")) {  // -v=1 is glog's
        sorted_.words.emplace_back("version");
      } else {
        GNEISS_RETURN_IF_ERROR(SortFlag(text.substr(text.starts_with("--") ? 2 : 1)));
      }
    }
    return std::move(sorted_);
  }

 private:
  Status SortFlag(std::string_view text) {
    const std::string name(text.substr(0, text.find('=')));
    const bool has_value = name.size() < text.size();
    // gflags has more of that kind, for those who build the program.
    if (name == "h" || name.starts_with("help")) {
      sorted_.help = true;
      return {};
    }
    const bool is_user = name == "add_scram" || name == "add-scram";
    const bool is_file = name == "add_scram_file" || name == "add-scram-file";
    if (is_user || is_file || name == "set" || name == "override") {
      const bool has_next = !has_value && at_ + 1 < argc_;
      const std::string_view value =
          has_value ? text.substr(name.size() + 1) : (has_next ? argv_[++at_] : "");
      if (is_file) return AddScramUsersOf(std::string(value), sorted_.scram_users);
      Status added = is_user ? AddScramUser(value, sorted_.scram_users)
                             : AddSetting(name, value, sorted_.settings);
      HideSecret(argv_[at_], value);
      return added;
    }
    gflags::CommandLineFlagInfo info;
    if (!FindFlag(name, info)) {
      if (!sorted_.unknown_flag) sorted_.unknown_flag = UnknownFlag(name, flag_names_);
      // What follows may be its value, or a command.
      const bool has_more = !has_value && at_ + 1 < argc_;
      if (has_more && !IsName(argv_[at_ + 1]) && argv_[at_ + 1][0] != '-') ++at_;
      return {};
    }
    sorted_.flags.push_back(argv_[at_]);
    if (has_value || info.type == "bool") return {};
    if (at_ + 1 == argc_ || std::string_view(argv_[at_ + 1]).starts_with("--")) {
      return Fail(Errc::kInvalidArgument, "--" + name + " needs a value: --" + name + "=...");
    }
    sorted_.flags.push_back(argv_[++at_]);
    return {};
  }

  const int argc_;
  char** const argv_;
  const std::span<const std::string_view> flag_names_;
  Arguments sorted_;
  int at_ = 0;
};

}  // namespace

Result<Arguments> SortArguments(int argc, char** argv,
                                std::span<const std::string_view> flag_names) {
  return Sorter(argc, argv, flag_names).Sort();
}

}  // namespace gneiss::server
