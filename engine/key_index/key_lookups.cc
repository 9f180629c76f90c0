// SPDX-License-Identifier: Apache-2.0
// The part of RocksKeyIndex that finds a key's committed records.
#include <algorithm>

#include "engine/key_index/committed_scan.h"
#include "engine/key_index/rocks_key_index.h"

namespace gneiss::engine {
namespace {

Status VisitKey(const PartitionLog& log, std::string_view key, Offset from, Offset to,
                ScanBudget& budget, const KeyedRecordVisitor& visit) {
  const auto filter = [&](const records::RecordView& record) {
    if (*record.key == key) visit(record);
  };
  GNEISS_ASSIGN_OR_RETURN(const Offset end, ScanCommitted(log, from, to, budget, filter));
  if (end < to) return Fail(Errc::kResourceExhausted, "too much of the log is not indexed");
  return {};
}

}  // namespace

Result<std::optional<TimestampOffset>> RocksKeyIndex::ScanForKey(const PartitionLog& log,
                                                                 std::string_view key, Offset from,
                                                                 Offset to, ScanBudget& budget) {
  std::optional<TimestampOffset> newest;
  const auto visit = [&](const records::RecordView& record) {
    newest = TimestampOffset{record.timestamp, record.offset};
  };
  GNEISS_RETURN_IF_ERROR(VisitKey(log, key, from, to, budget, visit));
  return newest;
}

Result<std::optional<TimestampOffset>> RocksKeyIndex::Find(const PartitionLog& log,
                                                           std::string_view key,
                                                           ScanBudget& budget) {
  KeyStore::Lookup lookup;  // stays empty while the store is unusable
  static_cast<void>(ReadStore([&](const KeyStore& store) -> Status {
    GNEISS_ASSIGN_OR_RETURN(lookup, store.Get(PartitionOf(log), key));
    return {};
  }));
  const auto& [checkpoint, entry] = lookup;
  const LogOffsets offsets = log.offsets();
  const auto scan_from = [&](Offset from) {
    return ScanForKey(log, key, std::max(from, offsets.log_start), offsets.last_stable, budget);
  };
  // After a restart the high watermark may be below what was indexed.
  if (!checkpoint || !CheckpointMatches(*checkpoint, log, offsets) ||
      (entry && entry->offset >= offsets.last_stable)) {
    return scan_from(offsets.log_start);
  }
  GNEISS_ASSIGN_OR_RETURN(const auto newer, scan_from(checkpoint->end));
  if (newer || !entry || entry->offset < offsets.log_start) return newer;

  ScanBudget one_batch{1};
  GNEISS_ASSIGN_OR_RETURN(const auto indexed,
                          ScanForKey(log, key, entry->offset, entry->offset + 1, one_batch));
  // Log compaction leaves no older record of a key that it has removed.
  if (indexed || entry->offset < offsets.clean_end) return indexed;
  MarkStale(log);  // the record was lost, so an older one may be the newest
  return scan_from(offsets.log_start);
}

Result<std::vector<Offset>> RocksKeyIndex::History(const PartitionLog& log, std::string_view key,
                                                   const HistoryRange& range, ScanBudget& budget) {
  std::vector<Offset> found;
  if (Rocks(log).key_view().use != KeyUse::kHistory) {
    GNEISS_ASSIGN_OR_RETURN(const auto newest, Find(log, key, budget));
    if (newest && newest->offset >= range.from && newest->offset < range.to)
      found.push_back(newest->offset);
    return found;
  }
  const std::string partition = PartitionOf(log);
  const LogOffsets offsets = log.offsets();
  const Offset from = std::max(range.from, offsets.log_start);
  const Offset to = std::max(from, std::min(range.to, offsets.last_stable));
  Offset indexed_to = from;
  static_cast<void>(ReadStore([&](const KeyStore& store) -> Status {
    const auto last = store.FindCheckpoint(partition);
    if (!last || last->use != KeyUse::kHistory || !CheckpointMatches(*last, log, log.offsets()))
      return {};
    const Offset end = std::clamp(last->end, from, to);
    const auto add = [&](std::string_view entry, std::string_view) -> Result<bool> {
      found.push_back(format::KeyIndexOffsetOf(entry));
      return found.size() < range.limit;
    };
    GNEISS_RETURN_IF_ERROR(store.Scan(store.HistoryKey(last->build_id, key, from),
                                      store.HistoryKey(last->build_id, key, end), range.is_backward,
                                      add));
    if (store.FindCheckpoint(partition).value_or(Checkpoint()).build_id == last->build_id)
      indexed_to = end;
    return {};
  }));
  if (indexed_to == from) found.clear();
  if (range.is_backward || found.size() < range.limit) {
    const auto add = [&](const records::RecordView& record) { found.push_back(record.offset); };
    GNEISS_RETURN_IF_ERROR(VisitKey(log, key, indexed_to, to, budget, add));
  }
  if (range.is_backward) std::ranges::sort(found, std::greater<>());
  found.resize(std::min(found.size(), range.limit));
  return found;
}

}  // namespace gneiss::engine
