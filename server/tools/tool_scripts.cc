// SPDX-License-Identifier: Apache-2.0
#include "server/tools/tool_scripts.h"

#include <cerrno>
#include <fstream>
#include <iostream>
#include <string>
#include <string_view>
#include <system_error>

#include "server/commands/tool_command.h"

namespace gneiss::tools {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kScriptHeader = "#!/bin/sh\n# Written by gneiss-tools --make-links.\n";

// Absent, or our own script, or the symbolic link of an earlier release.
bool MayReplaceScript(const fs::path& path) {
  std::error_code error;
  if (!fs::exists(fs::symlink_status(path, error))) return true;
  if (fs::read_symlink(path, error).filename() == "gneiss-tools") return true;
  std::string header(kScriptHeader.size(), '\0');
  std::ifstream(path).read(header.data(), std::ssize(header));
  return header == kScriptHeader;
}

// Scripts beside the program find it after their directory has moved, as a package's does.
std::string ExecOfProgram(const fs::path& dir) {
  std::error_code error;
  const fs::path self = fs::read_symlink("/proc/self/exe", error);
  if (fs::equivalent(self.parent_path(), dir, error)) {
    return "script=$(command -p readlink -f -- \"${BASH_SOURCE:-$0}\")\n"
           "exec \"${script%/*}/gneiss-tools\"";
  }
  std::string text = "exec '";
  for (const char c : self.string()) text += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return text + "'";
}

std::error_code WriteToolScript(const fs::path& path, const std::string& exec) {
  std::error_code error;
  fs::remove(path, error);
  if (error) return error;
  std::ofstream file(path);
  file << kScriptHeader << exec << " " << path.filename().string() << " \"$@\"\n";
  if (!file.flush()) return {errno, std::generic_category()};
  fs::permissions(path, fs::perms::all & ~(fs::perms::group_write | fs::perms::others_write),
                  error);
  return error;
}

int ReportScriptError(const fs::path& path, const std::error_code& error) {
  std::cerr << "gneiss-tools: " << path.string() << ": " << error.message() << "\n";
  return 1;
}

}  // namespace

int WriteToolScripts(const fs::path& dir) {
  std::error_code error;
  fs::create_directories(dir, error);
  if (error) return ReportScriptError(dir, error);
  const std::string exec = ExecOfProgram(dir);
  for (const std::string_view tool : server::kToolNames) {
    if (tool == "backup" || tool == "export") continue;  // only after `gneiss`
    for (const char* const suffix : {"", ".sh"}) {
      const fs::path path = dir / ("kafka-" + std::string(tool) + suffix);
      if (!MayReplaceScript(path)) {
        std::cerr << "gneiss-tools: " << path.string() << " is there already, and stays as it is\n";
        continue;
      }
      error = WriteToolScript(path, exec);
      if (error) return ReportScriptError(path, error);
    }
  }
  return 0;
}

}  // namespace gneiss::tools
