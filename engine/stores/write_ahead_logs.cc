// SPDX-License-Identifier: Apache-2.0
#include "engine/api/write_ahead_logs.h"

#include <glog/logging.h>

#include <system_error>
#include <vector>

#include "engine/base/rocks_status.h"
#include "engine/files/list_directory.h"
#include "engine/files/store_directories.h"
#include "engine/format/format.h"
#include "engine/segment/segment_scan.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;

Status CheckSegments(const fs::path& data_dir) {
  GNEISS_ASSIGN_OR_RETURN(const auto stores, EmptyIfMissing(ListStores(data_dir)));
  for (const fs::path& store : stores) {
    GNEISS_ASSIGN_OR_RETURN(const auto segments, ListSegments(store));
    for (const SegmentFile& file : segments) {
      const fs::path path = store / format::kSegmentsDirectory / file.Name();
      if (!IsCompleteSegment(path, file))
        return Fail(Errc::kCorrupt, "segment is damaged path=" + path.string());
    }
  }
  return {};
}

}  // namespace

Result<std::string> ListWriteAheadLogs(const fs::path& data_dir) {
  std::vector<fs::path> logs;
  GNEISS_ASSIGN_OR_RETURN(const auto stores, ListStores(data_dir));
  for (const fs::path& store : stores) {
    GNEISS_ASSIGN_OR_RETURN(const auto files, ListDirectory(store));
    for (const fs::path& file : files) {
      if (file.extension() == ".log") logs.push_back(store.filename() / file.filename());
    }
    GNEISS_ASSIGN_OR_RETURN(const auto segments, ListSegments(store));
    for (const SegmentFile& file : segments)
      logs.push_back(store.filename() / format::kSegmentsDirectory / file.Name());
  }
  std::string text;
  for (const fs::path& log : logs) {
    std::error_code error;
    const auto bytes = fs::file_size(data_dir / log, error);
    if (error) return FromSystem(error, "stat " + (data_dir / log).string());
    text += log.string() + " " + std::to_string(bytes) + "\n";
  }
  return text;
}

bool AreSegmentsIntact(const fs::path& data_dir) {
  const Status checked = CheckSegments(data_dir);
  LOG_IF(ERROR, !checked) << "the last shutdown counts as unclean: " << checked.error().detail;
  return checked.has_value();
}

}  // namespace gneiss::engine
