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

Result<std::string> ListLogsOf(const fs::path& store) {
  GNEISS_ASSIGN_OR_RETURN(auto logs, ListDirectory(store));
  std::erase_if(logs, [](const fs::path& file) { return file.extension() != ".log"; });
  GNEISS_ASSIGN_OR_RETURN(const auto segments, ListSegments(store));
  for (const SegmentFile& file : segments)
    logs.push_back(store / format::kSegmentsDirectory / file.Name());
  std::string text;
  for (const fs::path& log : logs) {
    std::error_code error;
    const auto bytes = fs::file_size(log, error);
    if (error) return FromSystem(error, "stat " + log.string());
    text += (store.filename() / log.lexically_relative(store)).string() + " " +
            std::to_string(bytes) + "\n";
  }
  return text;
}

}  // namespace

std::string ListWriteAheadLogs(const fs::path& data_dir) {
  const auto stores = ListStores(data_dir);
  if (!stores) return ". unreadable\n";
  std::string text;
  for (const fs::path& store : *stores)
    text += ListLogsOf(store).value_or(store.filename().string() + " unreadable\n");
  return text;
}

bool AreSegmentsIntact(const fs::path& data_dir) {
  const Status checked = CheckSegments(data_dir);
  LOG_IF(ERROR, !checked) << "the last shutdown counts as unclean: " << checked.error().detail;
  return checked.has_value();
}

}  // namespace gneiss::engine
