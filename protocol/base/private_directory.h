// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cerrno>
#include <filesystem>
#include <system_error>

#include <sys/stat.h>

namespace gneiss {

// As std::filesystem::create_directories, but a new `path` has at most `mode` from its first
// moment. Its parents get the usual mode, and a directory that exists keeps its own. Threads: any.
inline std::error_code CreatePrivateDirectory(std::filesystem::path path, mode_t mode = 0700) {
  if (!path.has_filename()) path = path.parent_path();  // "data/"
  std::error_code error;
  if (std::filesystem::is_directory(path, error)) return {};
  error.clear();
  if (path.has_parent_path()) std::filesystem::create_directories(path.parent_path(), error);
  if (error || ::mkdir(path.c_str(), mode) == 0) return error;
  if (errno != EEXIST) return {errno, std::generic_category()};
  if (std::filesystem::is_directory(path, error)) return {};
  return std::make_error_code(std::errc::not_a_directory);
}

}  // namespace gneiss
