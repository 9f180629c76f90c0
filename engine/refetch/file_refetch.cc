// SPDX-License-Identifier: Apache-2.0
#include "engine/refetch/file_refetch.h"

#include <glog/logging.h>
#include <rocksdb/snapshot.h>

#include <algorithm>
#include <future>
#include <set>

#include "engine/base/rocks_status.h"
#include "engine/database/batch_cursor.h"
#include "engine/database/during_compaction.h"
#include "engine/files/keep_damaged.h"
#include "engine/files/unreadable_table.h"
#include "engine/format/lost_records.h"
#include "engine/housekeeping/device_check.h"
#include "engine/housekeeping/file_check.h"
#include "engine/log/truncation.h"

namespace gneiss::engine {
namespace {

constexpr std::chrono::milliseconds kMoveDownPause{10};
constexpr int kMoveDownPausesMax = 500;

Status PutRefetched(rocksdb::SstFileWriter& writer, Offset last_offset,
                    std::span<const std::byte> batch) {
  const format::BatchKey key = format::EncodeBatchKey(last_offset);
  return FromRocks(writer.Put({key.data(), key.size()}, AsText(batch)), "write an SST");
}

LogFile NamedLogFile(const std::string& name, Offset first_key, Offset last_key) {
  return {.name = name, .min_offset = first_key, .max_offset = last_key};
}

}  // namespace

Status RefetchDamaged(const std::shared_ptr<PartitionLog>& log,
                      const std::vector<ReplicaReader>& replicas) {
  const auto own = std::dynamic_pointer_cast<RocksPartitionLog>(log);
  const auto read_at = [&log](Offset offset) -> Status {
    if (offset < log->offsets().local_start) return {};
    const auto view = log->Read(offset, {.bytes_max = 1, .upper_bound = log->offsets().log_end});
    if (view || view.error().code == Errc::kOutOfRange) return {};
    return std::unexpected(view.error());
  };
  Status all;
  for (const Offset offset : own->read_failures().offsets()) {
    // One that can be read now may follow a damaged block that a replacement covers.
    const LogOffsets offsets = log->offsets();
    const bool is_readable = offset >= offsets.local_start && read_at(offset);
    FileRefetch refetch(own, replicas);
    Status repaired =
        is_readable ? refetch.Run(offset - 1, offset) : refetch.Run(offset, offsets.log_end);
    if (repaired) repaired = read_at(offset);
    if (repaired) own->read_failures().Forget(offset);
    if (all) all = std::move(repaired);
  }
  return all;
}

FileRefetch::FileRefetch(std::shared_ptr<RocksPartitionLog> log,
                         const std::vector<ReplicaReader>& replicas)
    : log_(std::move(log)), replicas_(replicas) {
  const MutexLock lock(log_->mutex_);
  store_ = log_->place_.store;
  family_ = log_->family_;
  offsets_ = log_->OffsetsLocked();
  cuts_ = log_->cuts_;
  is_compacted_ = log_->config_.cleanup_compact || offsets_.clean_end > offsets_.log_start;
}

void FileRefetch::FindInterrupted(const std::shared_ptr<RocksPartitionLog>& log) {
  const std::vector<ReplicaReader> none;
  const FileRefetch refetch(log, none);
  if (refetch.family_ == nullptr) return;
  std::multiset<Offset> ends;  // the damaged file, and its replacement twice
  for (const Table& table : refetch.Tables()) {
    if (ends.count(*ends.insert(table.last_key)) != 3) continue;
    log->read_failures().Report(log->topic_partition(), table.last_key,
                                {Errc::kCorrupt, "a repair was interrupted at " + table.name});
  }
}

Status FileRefetch::Run(Offset from, Offset to) {
  if (family_ == nullptr) return {};
  if (store_->health() != StoreHealth::kWritable)
    return Fail(Errc::kStorage, "the store is not writable");
  from = std::max(from, offsets_.log_start);
  if (const auto damaged = FindDamagedTable(from, to)) return Replace(*damaged);
  Status restored = RestoreSegments(from);
  if (restored || restored.error().code == Errc::kNotFound) return restored;
  // As an SST it can be replaced by batches of other sizes, and in other sectors.
  GNEISS_RETURN_IF_ERROR(store_->TakeSegmentsOver(family_));
  const auto damaged = FindDamagedTable(from, to);
  return damaged ? Replace(*damaged) : restored;
}

std::vector<FileRefetch::Table> FileRefetch::Tables() const {
  rocksdb::ColumnFamilyMetaData listing;
  family_->db().GetColumnFamilyMetaData(family_->handle(), &listing);
  std::vector<Table> tables;
  for (const rocksdb::LevelMetaData& level : listing.levels) {
    for (const rocksdb::SstFileMetaData& file : level.files) {
      const Result<Offset> first = format::DecodeBatchKey(file.smallestkey);
      const Result<Offset> last = format::DecodeBatchKey(file.largestkey);
      if (!first || !last) continue;  // it ends with a range tombstone
      tables.push_back({std::filesystem::path(file.name).filename(), *first, *last,
                        level.level > 0 && !file.being_compacted});
    }
  }
  std::ranges::sort(tables, {}, &Table::first_key);
  return tables;
}

std::optional<FileRefetch::Table> FileRefetch::FindDamagedTable(Offset from, Offset to) const {
  for (const Table& table : Tables()) {
    if (table.last_key < from || table.first_key > to) continue;
    const LogFile file = NamedLogFile(table.name, table.first_key, table.last_key);
    if (!FindDamaged(*family_, {&file, 1}, FileCheck::kWhole).empty()) return table;
  }
  return std::nullopt;
}

Status FileRefetch::RestoreSegments(Offset from) const {
  const auto segments = family_->segments().segments();
  if (segments == nullptr) return {};
  BatchSource source = NewSource();
  const auto fetch = [&source](Offset offset) -> Result<SharedBytes> {
    GNEISS_ASSIGN_OR_RETURN(const BatchSource::Piece piece, source.At(offset));
    return piece.batch;
  };
  for (const auto& segment : *segments) {
    const Offset begin = from;
    std::size_t verified_until = 0;
    while (from < std::min(segment->end(), offsets_.log_end)) {
      GNEISS_ASSIGN_OR_RETURN(const auto batch, segment->Find(from));
      from = batch->last_offset + 1;
      if (batch->at < verified_until) continue;
      verified_until = segment->Load(*batch).value_or(0);
      if (verified_until == 0)
        GNEISS_RETURN_IF_ERROR(segment->RestoreBlock(batch->last_offset, fetch));
    }
    const auto cached = [&](Offset offset) -> Result<SharedBytes> {
      GNEISS_ASSIGN_OR_RETURN(const auto batch, segment->Find(offset));
      SharedBytes copy = SharedBytes::CopyOf(batch->contents());
      if (segment->Load(*batch)) return copy;
      return fetch(offset);
    };
    const auto restore = [&](Offset at, const Error&) { return segment->RestoreBlock(at, cached); };
    const DeviceCheck check{*family_, begin, offsets_.log_end, restore};
    GNEISS_RETURN_IF_ERROR(check.RunOn(*segment));
  }
  return {};
}

Status FileRefetch::Replace(const Table& damaged) {
  // RocksDB then moves the file down without reading it.
  if (!CanBeDropped(damaged))
    GNEISS_RETURN_IF_ERROR(SetOption("level0_file_num_compaction_trigger", "1"));
  for (int pauses = 0; !CanBeDropped(damaged); ++pauses) {
    if (pauses == kMoveDownPausesMax || !store_->worker().Sleep(kMoveDownPause)) {
      return Fail(Errc::kWouldBlock, damaged.name + " has not reached the last level");
    }
  }
  Status replaced = WriteReplacement(damaged);
  if (replaced) {
    // Truncations rewrite files on that thread, without a FamilyClaim.
    std::packaged_task<Status()> swap([&] { return Swap(damaged); });
    std::future<Status> swapped = swap.get_future();
    store_->RunInBackground(std::move(swap));
    replaced = swapped.get();
  }
  std::error_code ignored;  // the next start removes it
  std::filesystem::remove(replacement(), ignored);
  if (replaced) Truncation::GoOn(log_);  // one may have failed to rewrite the damaged file
  return replaced;
}

Status FileRefetch::WriteReplacement(const Table& damaged) {
  std::error_code error;  // a leftover may be a link to an ingested file
  std::filesystem::remove(replacement(), error);
  if (error) return Fail(Errc::kStorage, replacement().string() + ": " + error.message());
  rocksdb::SstFileWriter writer(rocksdb::EnvOptions(), family_->db().GetOptions(family_->handle()),
                                family_->handle());
  GNEISS_RETURN_IF_ERROR(FromRocks(writer.Open(replacement()), "create an SST"));
  BatchSource source = NewSource();
  // Not the end at the beginning, nor a follower's first hole: the file may have batches behind
  // both.
  const Offset end = std::min(damaged.last_key + 1, log_->cleaning_view().offsets.log_end);
  if (end <= damaged.last_key && log_->GetView())
    return Fail(Errc::kWouldBlock, "an append is in progress");
  for (Offset next = std::max(damaged.first_key, family_->rules()->drop_below()); next < end;) {
    GNEISS_ASSIGN_OR_RETURN(const Offset copied_to, CopyReadable(next, end, writer));
    if (std::exchange(next, copied_to) != copied_to) continue;
    GNEISS_ASSIGN_OR_RETURN(const BatchSource::Piece piece, source.At(next));
    if (!piece.batch.empty()) {
      next = piece.end;
      if (next <= end) GNEISS_RETURN_IF_ERROR(PutRefetched(writer, next - 1, piece.batch.view()));
      continue;
    }
    has_gaps_ = true;
    next = FirstReadable(next, std::min(piece.end, end));
    if (next < end) continue;
    // The last key may be what tells where the log ends.
    const records::StampedHeader gap = BatchOfLost(end - 1, end, log_->EpochAt(end - 1));
    GNEISS_RETURN_IF_ERROR(PutRefetched(writer, end - 1, gap.bytes()));
  }
  return FromRocks(writer.Finish(), "finish an SST");
}

// Returns the first offset that cannot be read, or `end`.
Result<Offset> FileRefetch::CopyReadable(Offset from, Offset end,
                                         rocksdb::SstFileWriter& writer) const {
  const auto cursor = BatchCursor::Open(family_, ReadTier::kAll, Pinning::kPass);
  for (Status at = cursor->Seek(from); at; at = cursor->Next()) {
    if (!cursor->valid() || cursor->last_offset() >= end) return end;
    GNEISS_RETURN_IF_ERROR(PutRefetched(writer, cursor->last_offset(), cursor->bytes()));
    from = cursor->last_offset() + 1;
  }
  return from;
}

// Another replica's gap may reach over batches that are intact here.
Offset FileRefetch::FirstReadable(Offset unreadable, Offset end) const {
  while (end - unreadable > 1) {
    const Offset middle = unreadable + (end - unreadable) / 2;
    const auto cursor = BatchCursor::Open(family_, ReadTier::kAll, Pinning::kPass);
    (cursor->Seek(middle) ? end : unreadable) = middle;
  }
  return end;
}

bool FileRefetch::CanBeDropped(const Table& damaged) const {
  return std::ranges::any_of(Tables(), [&damaged](const Table& table) {
    return table.name == damaged.name && table.can_be_dropped;
  });
}

// Files are dropped by their key range, so no compaction may put another one in its place.
Status FileRefetch::Swap(const Table& damaged) {
  const std::optional<FamilyClaim> claim = FamilyClaim::Try(family_);
  if (!claim) return Fail(Errc::kWouldBlock, "a compaction is using the files");
  Status swapped = SetOption("disable_auto_compactions", "true");
  if (swapped) swapped = IngestAndDrop(damaged);
  GNEISS_RETURN_IF_ERROR(SetOption("disable_auto_compactions", "false"));
  log_->ForgetSize();
  return swapped;
}

// A log compaction or a move that is under way starts again, as after a truncation. Compaction also
// goes back to `from`: the other replica may still have had values that were superseded here.
Status FileRefetch::InvalidateReaders(Offset from) {
  {
    const MutexLock lock(log_->mutex_);
    if (log_->cuts_ != cuts_ || log_->family_ != family_) {
      return Fail(Errc::kWouldBlock, "the log was truncated or moved concurrently");
    }
    cuts_ = ++log_->cuts_;
    if (log_->state_.first_dirty() <= from) return {};
  }
  GNEISS_RETURN_IF_ERROR(log_->RecordClean(from, {}, cuts_));
  const rocksdb::Status synced = family_->db().SyncWAL();
  if (!synced.ok()) store_->committer().ReportFailure(synced);
  return FromRocks(synced, "sync the WAL");
}

Status FileRefetch::IngestAndDrop(const Table& damaged) {
  const Status busy = Fail(Errc::kWouldBlock, "a compaction is using " + damaged.name);
  if (!CanBeDropped(damaged)) return std::unexpected(busy.error());
  GNEISS_RETURN_IF_ERROR(InvalidateReaders(damaged.first_key));
  if (has_gaps_) KeepDamaged(store_->path(), store_->path() / damaged.name, family_->file_system());
  rocksdb::IngestExternalFileOptions options;
  options.move_files = true;
  options.write_global_seqno = false;
  options.verify_checksums_before_ingest = true;
  // Not from within the compaction, for which Resume would wait while it has the turn.
  std::optional<MutexLock> turn(std::in_place, family_->file_system().faults().manifest_turn());
  const auto ingest = [&] {
    // To choose a level RocksDB would read the damaged file. 7.8 takes level 0 without that for
    // files that overlap each other while there is a snapshot. Its next compaction merges the two
    // links.
    const rocksdb::ManagedSnapshot snapshot(&family_->db());
    return family_->db().IngestExternalFile(family_->handle(), {replacement(), replacement()},
                                            options);
  };
  rocksdb::Status status = ingest();
  // Later releases do read the first block, unless they find a compaction in that range.
  if (status.IsCorruption() || TellsOfTable(status)) {
    status = DuringCompactionOf(*family_, damaged.name, [&] {
      rocksdb::Status ingested = ingest();
      turn.reset();
      return ingested;
    });
  }
  turn.reset();
  if (status.ok()) {
    if (!CanBeDropped(damaged)) return std::unexpected(busy.error());
    status = DropUnread(*family_, NamedLogFile(damaged.name, damaged.first_key, damaged.last_key));
  }
  if (status.IsIOError() && !family_->file_system().faults().manifest_failure().ok())
    store_->committer().ReportFailure(status);
  return FromRocks(status, "replace " + damaged.name);
}

Status FileRefetch::SetOption(const std::string& name, const std::string& value) const {
  return FromRocks(family_->db().SetOptions(family_->handle(), {{name, value}}), "set " + name);
}

}  // namespace gneiss::engine
