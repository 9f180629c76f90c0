// SPDX-License-Identifier: Apache-2.0
#include <rocksdb/options.h>
#include <fstream>
#include "engine/api/set_aside.h"
#include "engine/repair/table_scan.h"
#include "engine/segment/segment_scan.h"
#include "engine/set_aside/entry_directory.h"

namespace gneiss::engine {

Status ReadSetAside(const SetAsideEntry& entry, const SetAsideVisitor& visit) {
  GNEISS_ASSIGN_OR_RETURN(const auto files, FilesOfEntry(entry.path));
  Offset next = entry.begin;  // a segment may be there twice, once as the SST that it became
  Status visited;
  for (const std::filesystem::path& file : files) {
    if (!std::ifstream(file)) return Fail(Errc::kStorage, "cannot open " + file.string());
    SalvageTable(file, rocksdb::Options(), [&](std::string_view, std::string_view value) {
      const auto batch = records::RecordBatchView::Parse(AsBytes(value));
      if (!visited || !batch || !batch->VerifyCrc()) return;
      if (batch->header().last_offset() < next || batch->header().base_offset >= entry.end) return;
      next = batch->header().next_offset();
      visited = visit(*batch);
    });
    GNEISS_RETURN_IF_ERROR(visited);
  }
  return {};
}

Result<std::vector<std::string>> FindDamagedFiles(const SetAsideEntry& entry) {
  GNEISS_ASSIGN_OR_RETURN(const auto files, FilesOfEntry(entry.path));
  const auto is_intact = [](const std::filesystem::path& file) {
    if (file.extension() == ".sst") return CheckTable(file).damage.empty();
    const auto scan = ScanSegment(file, SegmentFile(), [](SegmentBlock) { return Status(); });
    return scan && scan->damage.empty();
  };
  std::vector<std::string> damaged;
  for (const std::filesystem::path& file : files) {
    if (!is_intact(file)) damaged.push_back(file.filename());
  }
  return damaged;
}

}  // namespace gneiss::engine
