// SPDX-License-Identifier: Apache-2.0
// The part of RocksKeyIndex that finds a key's committed records.
#include <algorithm>

#include "engine/key_index/committed_scan.h"
#include "engine/key_index/rocks_key_index.h"

namespace gneiss::engine {
namespace {

constexpr Offset kEndOfAll{INT64_MAX};

Status VisitKey(const PartitionLog& log, std::string_view key, Offset from, Offset to,
                ScanBudget& budget, const KeyedRecordVisitor& visit) {
  const auto filter = [&](const records::RecordView& record) {
    if (*record.key == key) visit(record);
  };
  GNEISS_ASSIGN_OR_RETURN(const Offset end, ScanCommitted(log, from, to, budget, filter));
  if (end < to) return Fail(Errc::kResourceExhausted, "too much of the log is not indexed");
  return {};
}

// Visits the key's records at `offsets`, until about `bytes_max` of them. Returns how many of the
// offsets it has passed: at least one. kNotFound: one has no record.
Result<std::size_t> VisitListed(const PartitionLog& log, std::string_view key,
                                std::span<const Offset> offsets, std::size_t bytes_max,
                                const KeyedRecordVisitor& visit) {
  constexpr std::size_t kDecompressedBytesMax = 32 << 20;
  std::size_t passed = 0, visited_bytes = 0, decompressed_bytes = 0;
  const auto select = [&](const records::RecordView& record) {
    if (passed == offsets.size() || record.offset != offsets[passed] || visited_bytes >= bytes_max)
      return;
    ++passed;
    if (*record.key != key) return;  // its hash begins alike
    visited_bytes += record.size_of_fields();
    visit(record);
  };
  while (passed < offsets.size() && visited_bytes < bytes_max &&
         decompressed_bytes < kDecompressedBytesMax) {
    const Offset next = offsets[passed];
    GNEISS_ASSIGN_OR_RETURN(const ReadView view,
                            log.Read(next, {.bytes_max = 1, .upper_bound = next + 1}));
    if (!view.batches.empty()) {
      const SharedBytes stored = view.batches.front();
      GNEISS_ASSIGN_OR_RETURN(const auto batch, records::RecordBatchView::Parse(stored.view()));
      GNEISS_ASSIGN_OR_RETURN(const std::size_t bytes,
                              VisitKeyedRecords(batch, next, kEndOfAll, select));
      decompressed_bytes += bytes;
    }
    if (passed < offsets.size() && offsets[passed] == next)
      return Fail(Errc::kNotFound, "a listed record is missing");
  }
  return passed;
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
  std::optional<TimestampOffset> newer;
  if (MayHaveKey(log, key, checkpoint->end)) {
    GNEISS_ASSIGN_OR_RETURN(newer, scan_from(checkpoint->end));
  }
  if (newer || !entry || entry->offset < offsets.log_start) return newer;

  ScanBudget one_batch{1};
  GNEISS_ASSIGN_OR_RETURN(const auto indexed,
                          ScanForKey(log, key, entry->offset, entry->offset + 1, one_batch));
  // Log compaction leaves no older record of a key that it has removed.
  if (indexed || entry->offset < offsets.clean_end) return indexed;
  MarkStale(log);  // the record was lost, so an older one may be the newest
  return scan_from(offsets.log_start);
}

bool RocksKeyIndex::MayHaveKey(const PartitionLog& log, std::string_view key, Offset from) {
  const std::shared_ptr<KeyTail> tail = Rocks(log).key_view().tail;
  return tail == nullptr || tail->MayHave(tail->Hash(key), from);
}

Result<std::vector<Offset>> RocksKeyIndex::UnstableHistory(const PartitionLog& log,
                                                           std::string_view key,
                                                           const LogOffsets& offsets, Offset to,
                                                           ScanBudget& budget) {
  const Offset from = std::max(offsets.last_stable, offsets.log_start);
  if (from >= log.offsets().high_watermark || !MayHaveKey(log, key, from))
    return std::vector<Offset>();
  return ScanUnstable(log, key, from, to, budget);
}

Result<std::vector<Offset>> RocksKeyIndex::History(const PartitionLog& log, std::string_view key,
                                                   const HistoryRange& range, ScanBudget& budget) {
  const LogOffsets offsets = log.offsets();
  GNEISS_ASSIGN_OR_RETURN(auto found, StableHistory(log, key, range, budget));
  if (range.to <= offsets.last_stable || (!range.is_backward && found.size() == range.limit))
    return found;
  GNEISS_ASSIGN_OR_RETURN(
      const auto unstable,
      UnstableHistory(log, key, offsets, std::min(range.to, offsets.high_watermark), budget));
  if (unstable.empty()) return found;
  return Fail(Errc::kWouldBlock, "the key has a record behind an open transaction");
}

Result<HistoryPage> RocksKeyIndex::ReadHistory(const PartitionLog& log, std::string_view key,
                                               const HistoryRange& range, std::size_t bytes_max,
                                               ScanBudget& budget,
                                               const KeyedRecordVisitor& visit) {
  const bool keeps_all = Rocks(log).key_view().use == KeyUse::kHistory;
  const LogOffsets offsets = log.offsets();
  // Otherwise only the newest record counts, which may be beyond that offset by now.
  const Offset stable_end = keeps_all ? offsets.last_stable : kEndOfAll;
  const Offset stable_from = keeps_all ? range.from : Offset(0);
  GNEISS_ASSIGN_OR_RETURN(
      auto found, StableHistory(log, key, {stable_from, stable_end, range.limit + 1}, budget));
  if (found.empty() && stable_from > Offset(0)) {
    GNEISS_ASSIGN_OR_RETURN(found,
                            StableHistory(log, key, {Offset(0), stable_end, 1, true}, budget));
  }
  if (found.size() <= range.limit) {
    GNEISS_ASSIGN_OR_RETURN(const auto unstable,
                            UnstableHistory(log, key, offsets, range.to, budget));
    found.insert(found.end(), unstable.begin(), unstable.end());
  }
  if (found.empty()) return HistoryPage();
  if (!keeps_all) found = {std::ranges::max(found)};
  const std::span<const Offset> wanted(std::ranges::lower_bound(found, range.from), found.end());
  const Result<std::size_t> count =
      VisitListed(log, key, wanted.first(std::min(wanted.size(), range.limit)), bytes_max, visit);
  if (!count && count.error().code == Errc::kNotFound) {
    const LogOffsets now = log.offsets();
    if (keeps_all && now.log_start == offsets.log_start) MarkStale(log);
    return Fail(Errc::kOutOfRange, "records were removed during the read");
  }
  GNEISS_RETURN_IF_ERROR(count);
  if (*count < wanted.size()) return HistoryPage{.next = wanted[*count]};
  return HistoryPage{.newest = found.back()};
}

Result<std::vector<Offset>> RocksKeyIndex::StableHistory(const PartitionLog& log,
                                                         std::string_view key,
                                                         const HistoryRange& range,
                                                         ScanBudget& budget) {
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
  if ((range.is_backward || found.size() < range.limit) && MayHaveKey(log, key, indexed_to)) {
    const auto add = [&](const records::RecordView& record) { found.push_back(record.offset); };
    GNEISS_RETURN_IF_ERROR(VisitKey(log, key, indexed_to, to, budget, add));
  }
  if (range.is_backward) std::ranges::sort(found, std::greater<>());
  found.resize(std::min(found.size(), range.limit));
  return found;
}

}  // namespace gneiss::engine
