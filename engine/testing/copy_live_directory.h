// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>

#include "engine/testing/comes_true.h"

namespace gneiss::engine::testing {

// Replaces `to` by what a kill would leave of `from`, which background threads may still write.
// Copies again until no file has appeared, vanished or changed its size during the copy.
[[nodiscard]] inline bool CopyLiveDirectory(const std::filesystem::path& from,
                                            const std::filesystem::path& to) {
  const auto list_sizes = [&from] {
    std::map<std::filesystem::path, std::uintmax_t> sizes;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(from)) {
      if (!entry.is_directory()) sizes[entry.path()] = entry.file_size();
    }
    return sizes;
  };
  return ComesTrue([&] {
    std::filesystem::remove_all(to);
    try {
      const auto before = list_sizes();
      std::filesystem::copy(from, to, std::filesystem::copy_options::recursive);
      return list_sizes() == before;
    } catch (const std::filesystem::filesystem_error& error) {
      if (error.code() != std::errc::no_such_file_or_directory) throw;
      return false;
    }
  });
}

}  // namespace gneiss::engine::testing
