// SPDX-License-Identifier: Apache-2.0
#include "engine/api/write_ahead_logs.h"

#include <algorithm>
#include <system_error>
#include <vector>

#include "engine/format/format.h"

namespace gneiss::engine {
namespace {

std::vector<std::filesystem::path> SortedPathsIn(const std::filesystem::path& directory) {
  std::vector<std::filesystem::path> paths;
  std::error_code error;
  for (std::filesystem::directory_iterator it(directory, error), end; !error && it != end;
       it.increment(error)) {
    paths.push_back(it->path());
  }
  std::ranges::sort(paths);
  return paths;
}

}  // namespace

std::string ListWriteAheadLogs(const std::filesystem::path& data_dir) {
  std::string text;
  for (const std::filesystem::path& store : SortedPathsIn(data_dir)) {
    if (!format::ParseStoreDirectory(store.filename().string())) continue;
    for (const std::filesystem::path& file : SortedPathsIn(store)) {
      if (file.extension() != ".log") continue;
      std::error_code error;
      const auto bytes = std::filesystem::file_size(file, error);
      if (error) continue;
      text += (store.filename() / file.filename()).string() + " " + std::to_string(bytes) + "\n";
    }
  }
  return text;
}

}  // namespace gneiss::engine
