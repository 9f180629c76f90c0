// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "protocol/base/result.h"

namespace gneiss::server {

// WatchedFiles remembers which files were read, and tells when one of them is another now.
// Threads: one at a time; once nobody reads any more, any.
class WatchedFiles {
 public:
  // All of a regular file of up to 8 MiB. Errors: kNotFound, with the end of a sentence.
  Result<std::string> Read(const std::filesystem::path& path);
  // For a file that somebody else is about to read.
  void Watch(const std::filesystem::path& path);

  // A file that is gone is not another one: whoever renews it will put it back.
  bool HaveChanged() const;

 private:
  struct File {
    std::filesystem::path path;
    std::string state;  // changes with what is in it
  };
  std::vector<File> files_;
};

}  // namespace gneiss::server
