// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>
#include <vector>

#include "engine/base/rocks_status.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// All entries, sorted by name. Errors: kStorage, also if the directory is missing.
inline Result<std::vector<std::filesystem::path>> ListDirectory(
    const std::filesystem::path& directory) {
  std::vector<std::filesystem::path> entries;
  std::error_code error;
  for (std::filesystem::directory_iterator it(directory, error), end; !error && it != end;
       it.increment(error)) {
    entries.push_back(it->path());
  }
  if (error) return FromSystem(error, "list " + directory.string());
  std::ranges::sort(entries);
  return entries;
}

// For a listing of a directory that need not exist. Any other error stays one.
template <class Listing>
Result<Listing> EmptyIfMissing(Result<Listing> listed) {
  if (!listed && listed.error().os_error == ENOENT) return Listing();
  return listed;
}

}  // namespace gneiss::engine
