// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <ranges>

#include "engine/base/rocks_status.h"
#include "engine/database/file_cut.h"
#include "engine/database/partition_reader.h"
#include "engine/repair/table_scan.h"
#include "engine/rocks/rocks_options.h"
#include "engine/rocks/rocksdb_releases.h"
#include "engine/segment/segment_scan.h"
#include "engine/set_aside/entry_directory.h"
#include "engine/state/read_fact.h"
#include "engine/store/store.h"

namespace gneiss::engine {

// Which files of a Store hold the records that are set aside.
namespace {

SetAsideEntry NewEntry(const Family& family, const format::PartitionRef& ref,
                       SetAsideReason reason) {
  const std::string name = family.name().substr(0, family.name().find('@'));
  return {.tp = {name.substr(0, name.rfind('-')), ref.partition},
          .topic_id = ref.topic_id,
          .reason = ToText(reason)};
}

Result<Offset> EndOfSegmentFile(const std::filesystem::path& path, const SegmentFile& file) {
  GNEISS_ASSIGN_OR_RETURN(const SegmentScan scan,
                          ScanSegment(path, file, [](SegmentBlock) { return Status(); }));
  return scan.end;
}

// Those with keys from `begin` on, in key order. The replacement of a damaged file comes before it.
std::vector<rocksdb::LiveFileMetaData> LiveTablesFrom(const Family& family, Offset begin) {
  std::vector<rocksdb::LiveFileMetaData> tables;
  family.db().GetLiveFilesMetaData(&tables);
  std::erase_if(tables, [&](const rocksdb::LiveFileMetaData& table) {
    return table.column_family_name != family.name() ||
           format::DecodeBatchKey(table.largestkey).value_or(begin) < begin;
  });
  std::ranges::sort(tables, {}, [](const auto& table) {
    return std::pair(table.smallestkey, ~table.file_number);
  });
  return tables;
}

// A file that ends with a range tombstone has to be read.
Offset EndOfTable(const std::filesystem::path& file, std::string_view largest_key) {
  if (const Result<Offset> last = format::DecodeBatchKey(largest_key)) return *last + 1;
  Offset end(0);
  SalvageTable(file, rocksdb::Options(), [&end](std::string_view key, std::string_view) {
    if (const Result<Offset> last = format::DecodeBatchKey(key)) end = std::max(end, *last + 1);
  });
  return end;
}

// Sets the entry's end and size. Segments are left only where the partition is not open.
Result<std::vector<SetAsideFile>> FindFilesFor(const std::filesystem::path& store,
                                               const Family& family, SetAsideEntry& entry) {
  std::vector<SetAsideFile> files;
  const Result<Offset> end = EndInRocks(family);
  entry.end = std::max(entry.begin, end.value_or(entry.begin));
  for (const rocksdb::LiveFileMetaData& table : LiveTablesFrom(family, entry.begin)) {
    files.push_back({.path = store / table.relative_filename});
    if (!end) entry.end = std::max(entry.end, EndOfTable(files.back().path, table.largestkey));
  }
  std::optional<SegmentFile> last;
  GNEISS_ASSIGN_OR_RETURN(const auto segments, ListSegments(store));
  for (const SegmentFile& segment : segments) {
    if (segment.family_id != family.id()) continue;
    files.push_back({.path = store / format::kSegmentsDirectory / segment.Name(),
                     .may_change = !segment.sealed});
    last = segment;
  }
  if (last) {
    GNEISS_ASSIGN_OR_RETURN(const Offset behind, EndOfSegmentFile(files.back().path, *last));
    entry.end = std::max(entry.end, behind);
  }
  std::erase_if(files, [](const SetAsideFile& file) {
    std::error_code error;
    return !std::filesystem::exists(file.path, error) && !error;
  });
  for (const SetAsideFile& file : files) {
    std::error_code error;
    if (const auto size = std::filesystem::file_size(file.path, error); !error) entry.bytes += size;
  }
  return files;
}

Result<Offset> StoredLogStart(const Family& state, const format::PartitionRef& ref) {
  GNEISS_ASSIGN_OR_RETURN(const auto start,
                          ReadFact(state, format::LogStartKey(ref), format::DecodeLogStart));
  return start ? start->offset : Offset(0);
}

}  // namespace

Result<std::optional<SetAsideEntry>> Store::DescribeStray(const format::PartitionRef& ref) const {
  const std::shared_ptr<Family> family = FindFamily(ref);
  if (family == nullptr) return std::nullopt;
  SetAsideEntry entry = NewEntry(*family, ref, SetAsideReason::kStray);
  entry.id = format::FamilyName(entry.tp, ref.topic_id);
  GNEISS_ASSIGN_OR_RETURN(entry.begin, StoredLogStart(*state_, ref));
  GNEISS_RETURN_IF_ERROR(FindFilesFor(path(), *family, entry));
  return entry;
}

// Afterwards the SSTs alone have what RocksDB has of the partition, and nothing that was truncated.
Status Store::FlushForSetAside(const format::PartitionRef& ref,
                               const std::shared_ptr<Family>& family) {
  GNEISS_ASSIGN_OR_RETURN(const auto cut,
                          ReadFact(*state_, format::CutKey(ref), format::DecodeCut));
  Status flushed = Flush(FlushAtOnce(), {&family, 1});
  if (flushed && cut && cut->left != format::LeftInFiles::kNothing) {
    flushed = RewriteAtCut(*family, cut->end);
    if (!flushed && flushed.error().code == Errc::kCorrupt) return {};  // it never succeeds
  }
  if (!flushed && flushed.error().code == Errc::kDiskFull) {
    committer_->ReportFailure(ToRocks(flushed.error()));
  }
  return flushed;
}

Result<std::optional<SetAsideEntry>> Store::SetAside(const format::PartitionRef& ref, Offset begin,
                                                     SetAsideReason reason) {
  const std::shared_ptr<Family> family = FindFamily(ref);
  if (family == nullptr) return std::nullopt;
  SetAsideEntry entry = NewEntry(*family, ref, reason);
  entry.time = options_.clock->WallMs();
  GNEISS_ASSIGN_OR_RETURN(const Offset log_start, StoredLogStart(*state_, ref));
  entry.begin = std::max(begin, log_start);
  GNEISS_RETURN_IF_ERROR(FlushForSetAside(ref, family));

  GNEISS_RETURN_IF_ERROR(FromRocks(db().DisableFileDeletions(), "set aside " + family->name()));
  const std::shared_ptr<void> pinned(
      nullptr, [this](void*) { EnableFileDeletions(db()).PermitUncheckedError(); });
  GNEISS_ASSIGN_OR_RETURN(const auto files, FindFilesFor(path(), *family, entry));
  if (entry.end == entry.begin) return std::nullopt;
  GNEISS_ASSIGN_OR_RETURN(entry, CreateSetAsideEntry(path().parent_path(), entry, files));
  return entry;
}

Status Store::SetSegmentAside(const format::PartitionRef& ref, const Family& family,
                              const SegmentFile& file, Offset begin) const {
  SetAsideEntry entry = NewEntry(family, ref, SetAsideReason::kAfterGap);
  entry.time = options_.clock->WallMs();
  GNEISS_ASSIGN_OR_RETURN(const Offset log_start, StoredLogStart(*state_, ref));
  entry.begin = std::max(begin, log_start);
  const std::filesystem::path segment = segments_->PathOf(file);
  GNEISS_ASSIGN_OR_RETURN(entry.end, EndOfSegmentFile(segment, file));
  if (entry.end <= entry.begin) return {};
  GNEISS_RETURN_IF_ERROR(CreateSetAsideEntry(path().parent_path(), entry, {{.path = segment}}));
  return {};
}

}  // namespace gneiss::engine
