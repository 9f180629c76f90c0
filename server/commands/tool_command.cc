// SPDX-License-Identifier: Apache-2.0
#include "server/commands/tool_command.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <string>
#include <string_view>
#include <system_error>

#include <unistd.h>

namespace gneiss::server {

void BecomeToolIfAsked(int argc, char** argv) {
  std::string help = "--help";
  std::array<char*, 4> help_call{};
  if (argc == 3 && std::string_view(argv[1]) == "help") {  // `gneiss help topics`
    help_call = {argv[0], argv[2], help.data(), nullptr};
    argv = help_call.data();
  }
  if (argc < 2 || std::ranges::count(kToolNames, std::string_view(argv[1])) == 0) return;
  // Only this program can read a bucket itself.
  const auto names_settings = [](std::string_view word) {
    return word.starts_with("--config") || word.starts_with("--set");
  };
  if (std::string_view(argv[1]) == "backup" && std::any_of(argv, argv + argc, names_settings))
    return;
  std::error_code error;
  const std::filesystem::path self = std::filesystem::read_symlink("/proc/self/exe", error);
  const std::string program = (self.parent_path() / "gneiss-tools").string();
  ::execv(program.c_str(), argv);  // which finds the tool's name where it is
  std::cerr << "gneiss: cannot run " << program << ": " << std::strerror(errno) << '\n';
  std::exit(127);
}

}  // namespace gneiss::server
