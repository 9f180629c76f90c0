// SPDX-License-Identifier: Apache-2.0
#include "engine/api/write_ahead_logs.h"

#include <glog/logging.h>

#include <algorithm>
#include <system_error>
#include <vector>

#include "engine/files/store_directories.h"
#include "engine/format/format.h"
#include "engine/segment/segment_scan.h"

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
  const auto add = [&](const std::filesystem::path& relative) {
    std::error_code error;
    const auto bytes = std::filesystem::file_size(data_dir / relative, error);
    if (!error) text += relative.string() + " " + std::to_string(bytes) + "\n";
  };
  for (const std::filesystem::path& store : ListStores(data_dir)) {
    for (const std::filesystem::path& file : SortedPathsIn(store)) {
      if (file.extension() == ".log") add(store.filename() / file.filename());
    }
    for (const SegmentFile& file : SegmentsOf(store)) {
      add(store.filename() / format::kSegmentsDirectory / file.Name());
    }
  }
  return text;
}

bool AreSegmentsIntact(const std::filesystem::path& data_dir) {
  for (const std::filesystem::path& store : ListStores(data_dir)) {
    const Result<std::vector<SegmentFile>> segments = ListSegments(store);
    if (!segments) {
      LOG(ERROR) << "the last shutdown counts as unclean: " << segments.error().detail;
      return false;
    }
    for (const SegmentFile& file : *segments) {
      const std::filesystem::path path = store / format::kSegmentsDirectory / file.Name();
      if (IsCompleteSegment(path, file)) continue;
      LOG(ERROR) << "segment is damaged, so the last shutdown counts as unclean path="
                 << path.string();
      return false;
    }
  }
  return true;
}

}  // namespace gneiss::engine
