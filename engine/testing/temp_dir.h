// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string_view>

namespace gneiss::engine::testing {

// A fresh directory below the system's temporary one, removed at the end. Threads: any.
class TempDir {
 public:
  explicit TempDir(const std::filesystem::path& parent);
  TempDir();
  ~TempDir();
  TempDir(const TempDir&) = delete;
  TempDir& operator=(const TempDir&) = delete;

  const std::filesystem::path& path() const { return path_; }
  std::filesystem::path operator/(std::string_view name) const { return path_ / name; }

 private:
  std::filesystem::path path_;
};

}  // namespace gneiss::engine::testing
