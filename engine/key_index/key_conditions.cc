// SPDX-License-Identifier: Apache-2.0
// The part of RocksKeyIndex that keeps the tails, and prepares appends.
#include <algorithm>
#include <utility>

#include "engine/key_index/committed_scan.h"
#include "engine/key_index/rocks_key_index.h"

namespace gneiss::engine {
namespace {

constexpr std::size_t kTailLoadStepBytes = 1 << 20;
// Each costs the read of a batch. A writer that keeps failing brings its key again.
constexpr int kVerifiedConflictsMax = 4;

// Adds the next batches from `from` on, committed or not. Returns where they end.
Result<Offset> LoadIntoTail(const PartitionLog& log, Offset from, KeyTail& tail) {
  const Offset log_end = log.offsets().log_end;
  GNEISS_ASSIGN_OR_RETURN(const ReadView view, log.Read(from, {.bytes_max = kTailLoadStepBytes,
                                                               .upper_bound = log_end}));
  Offset end = std::max(from, log_end);
  std::size_t bytes = 0;
  for (const SharedBytes stored : view.batches) {
    if (bytes >= kTailLoadStepBytes) break;
    GNEISS_ASSIGN_OR_RETURN(const auto batch, records::RecordBatchView::Parse(stored.view()));
    const records::BatchHeader& header = batch.header();
    end = header.next_offset();
    GNEISS_ASSIGN_OR_RETURN(const auto marker, records::ReadMarker(batch));
    if (marker) tail.EndTransaction(header.producer_id, marker->type);
    if (header.is_control()) continue;
    std::vector<TailRecord> keys;
    const auto add = [&](const records::RecordView& record) {
      keys.push_back({tail.Hash(*record.key),
                      static_cast<std::int32_t>(record.offset - header.base_offset),
                      !record.value.has_value()});
    };
    GNEISS_ASSIGN_OR_RETURN(const std::size_t size, VisitKeyedRecords(batch, from, end, add));
    bytes += size;
    tail.Add(header, keys);
  }
  return end;
}

}  // namespace

Result<bool> RocksKeyIndex::UpdateTail(const RocksPartitionLog& log,
                                       const RocksPartitionLog::KeyView& view,
                                       const Checkpoint& checkpoint, bool is_caught_up) {
  Progress& progress = progress_[PartitionOf(log)];
  if (progress.generation != view.generation) progress.loading.reset();
  if (const auto& tail = view.tail != nullptr ? view.tail : progress.loading) {
    if (tail->build_id() != checkpoint.build_id) {
      log.DiscardKeys();
      return true;
    }
    tail->Trim(checkpoint.end);
  }
  if (view.tail != nullptr || !view.leads || !is_caught_up) return false;
  if (progress.loading == nullptr) {
    progress = {progress.log, std::make_shared<KeyTail>(budget_, checkpoint.build_id),
                view.generation};
    progress.loading->Trim(checkpoint.end);
  }
  // No writer could use it before the last stable offset advances.
  if (progress.loading->size() >= budget_->limits.shared) return false;
  const Result<Offset> end =
      LoadIntoTail(log, std::max(progress.loaded_to, checkpoint.end), *progress.loading);
  if (!end) {
    progress.loading.reset();
    if (end.error().code == Errc::kOutOfRange) return false;  // the next call retries
    return std::unexpected(end.error());
  }
  progress.loaded_to = *end;
  if (!log.InstallKeyTail(progress.loading, *end, view.generation))
    return *end < log.offsets().log_end;
  progress.loading.reset();
  return false;
}

Result<std::shared_ptr<KeyTail>> RocksKeyIndex::TailOf(const PartitionLog& log) {
  std::shared_ptr<KeyTail> tail = Rocks(log).key_view().tail;
  if (tail == nullptr) return NotCovered();
  return tail;
}

bool RocksKeyIndex::HasRoom(const PartitionLog& log, ProducerId producer) const {
  const std::shared_ptr<KeyTail> tail = Rocks(log).key_view().tail;
  return tail != nullptr && tail->HasRoom(producer, log.offsets().last_stable);
}

Status RocksKeyIndex::ReadBelowTail(const PartitionLog& log, const KeyTail::Pin& pin,
                                    const StoreReader& read, ReadTier tier) {
  std::optional<Checkpoint> after;
  GNEISS_RETURN_IF_ERROR(ReadStore(
      [&](const KeyStore& store) {
        Status status = read(store);
        after = store.FindCheckpoint(PartitionOf(log));
        return status;
      },
      tier));
  if (!after || after->build_id != pin.tail().build_id() ||
      Rocks(log).key_view().tail.get() != &pin.tail())
    return NotCovered();
  return {};
}

Result<std::unique_ptr<PreparedKeys>> RocksKeyIndex::Prepare(const PartitionLog& log,
                                                             std::span<const KeyedRecord> batch,
                                                             ReadTier tier) {
  GNEISS_ASSIGN_OR_RETURN(const auto tail, TailOf(log));
  auto append = std::make_unique<TailAppend>(tail);
  append->records.reserve(batch.size());
  const std::string partition = PartitionOf(log);
  std::vector<std::size_t> unknown;  // to the tail
  for (const auto& [key, is_tombstone, expected] : batch) {
    const auto index = static_cast<std::int32_t>(append->records.size());
    TailRecord& record =
        append->records.emplace_back(tail->Hash(key), index, is_tombstone, expected);
    if (!expected) continue;
    const KeyTail::Key known = tail->Find(record.hash);
    // Its consumer may have got it already. Whether the key is free shows when the delivery ends.
    if (known.is_being_delivered && *expected == kNoOffset)
      return Fail(Errc::kWouldBlock, "the key's timer is being delivered");
    record.indexed = known.committed;
    if (record.indexed.offset == kNoOffset) unknown.push_back(static_cast<std::size_t>(index));
  }
  const auto read = [&](const KeyStore& store) -> Status {
    const auto look_up = [&](std::size_t i) -> Status {
      GNEISS_ASSIGN_OR_RETURN(const auto entry, store.GetEntry(partition, batch[i].key));
      if (entry) append->records[i].indexed = {entry->offset, entry->is_tombstone};
      return {};
    };
    if (tier == ReadTier::kAll && unknown.size() > 1) {  // so that the disk reads them all at once
      const CachedReadFileSystem::CachedReadsOnly cached_only(/*reads_ahead=*/true);
      std::erase_if(unknown, [&](std::size_t i) { return look_up(i).has_value(); });
    }
    for (const std::size_t i : unknown) GNEISS_RETURN_IF_ERROR(look_up(i));
    return {};
  };
  GNEISS_RETURN_IF_ERROR(ReadBelowTail(log, append->pin, read, tier));
  GNEISS_RETURN_IF_ERROR(VerifyConflicts(log, batch, *append, tier));
  return append;
}

// The entry of a lost record would block its key for ever.
Status RocksKeyIndex::VerifyConflicts(const PartitionLog& log, std::span<const KeyedRecord> batch,
                                      const TailAppend& append, ReadTier tier) {
  int verified = 0;
  for (std::size_t i = 0; i < batch.size() && verified < kVerifiedConflictsMax; ++i) {
    const TailRecord& record = append.records[i];
    const Offset offset = record.indexed.offset;
    const auto is_decided_by_tail = [&] {
      return append.pin.tail().Find(record.hash).committed.offset >= offset;
    };
    if (!record.expected || record.indexed.Matches(*record.expected) || is_decided_by_tail())
      continue;
    if (tier == ReadTier::kMemory) return Fail(Errc::kWouldBlock, "a conflict needs the log");
    ++verified;
    ScanBudget one_batch{1};
    const auto found = ScanForKey(log, batch[i].key, offset, offset + 1, one_batch);
    // A record that cannot be read may still be repaired.
    if (!found || *found || is_decided_by_tail()) continue;
    if (record.indexed.is_tombstone && offset < log.offsets().clean_end) continue;
    MarkStale(log);
    return NotCovered();
  }
  return {};
}

}  // namespace gneiss::engine
