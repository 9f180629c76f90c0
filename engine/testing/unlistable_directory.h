// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <system_error>
#include <utility>

namespace gneiss::engine::testing {

// While it exists, a link to itself stands in for the directory, which even root cannot list.
class UnlistableDirectory {
 public:
  explicit UnlistableDirectory(std::filesystem::path path) : path_(std::move(path)) {
    std::filesystem::rename(path_, Away());
    std::filesystem::create_symlink(path_.filename(), path_);
  }
  ~UnlistableDirectory() {
    std::error_code ignored;
    std::filesystem::remove(path_, ignored);
    std::filesystem::rename(Away(), path_, ignored);
  }
  UnlistableDirectory(const UnlistableDirectory&) = delete;
  UnlistableDirectory& operator=(const UnlistableDirectory&) = delete;

 private:
  std::filesystem::path Away() const { return path_.string() + ".away"; }

  const std::filesystem::path path_;
};

}  // namespace gneiss::engine::testing
