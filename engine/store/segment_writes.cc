// SPDX-License-Identifier: Apache-2.0
#include "engine/store/segment_writes.h"

#include <glog/logging.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "engine/base/fault_point.h"
#include "engine/base/parallel.h"
#include "engine/base/rocks_status.h"
#include "engine/segment/segment_journal.h"
#include "engine/store/committer.h"
#include "engine/store/last_append.h"
#include "protocol/base/process_memory.h"

namespace gneiss::engine {
namespace {

// An fsync of its own is worth so much that is written once instead of twice.
constexpr std::size_t kSyncedAloneBytes = std::size_t{64} << 10;
// The same for what a partition has in a group, if the alternative is the journal.
constexpr std::size_t kJournaledBytesMax = std::size_t{256} << 10;
// With so much in the average segment of a group, concurrent fsyncs beat writing it twice.
constexpr std::size_t kJournaledMeanMax = std::size_t{24} << 10;
constexpr std::size_t kSyncThreads = 16;
// Smaller synced batches are written twice either way, so segments pay off only at a higher rate.
constexpr std::size_t kSyncedBusyFactor = 8;
// A longer list of batches is not kept for the next group.
constexpr std::size_t kSpareBatchesMax = 8;

bool IsOfPartition(const format::StateFact& fact) {
  return fact.key.front() == static_cast<char>(format::KeySpace::kPartition);
}

}  // namespace

SegmentWrites::SegmentWrites(Options options)
    : options_(std::move(options)),
      busy_limit_(options_.busy_bytes),
      syncers_("segment-sync",
               {.threads_max = kSyncThreads - 1, .idle_max = std::chrono::seconds(2)}) {}

SegmentWrites::Share& SegmentWrites::ShareOf(const std::shared_ptr<Family>& family) {
  SegmentList& list = family->segments();
  const std::size_t known = list.share();
  if (known < shares_.size() && shares_[known].family == family) return shares_[known];
  list.SetShare(shares_.size());
  Share& share = shares_.emplace_back();
  share.family = family;
  if (!spare_batches_.empty()) {
    share.batches = std::move(spare_batches_.back());
    spare_batches_.pop_back();
  }
  return share;
}

bool SegmentWrites::Take(Commit& commit, TimePoint now, std::vector<format::StateFact>& facts) {
  const std::shared_ptr<Family>& family = commit.batch ? commit.batch->family : commit.family;
  if (options_.directory == nullptr || family == nullptr) return false;
  SegmentList& list = family->segments();
  if (!commit.batch) {
    if (commit.syncs_segments) {
      awaited_.push_back(family);
      if (commit.facts.empty()) list.rate().NoteSync(now, options_.steady);
    }
    if (!list.segmented()) return false;
    std::vector<format::StateFact>& written = ShareOf(family).written;
    written.insert(written.end(), commit.facts.begin(), commit.facts.end());
    return false;
  }
  const Commit::Batch& batch = *commit.batch;
  has_batch_ = true;
  std::optional<format::PartitionRef> begins;
  const bool is_steady = BecomesSteady(list, commit, now);
  if (!list.segmented()) {
    if (options_.busy_bytes == 0 || options_.directory->kept_back()) return false;
    if (options_.directory->full()) return false;
    if (!is_steady && !IsBusy(list, commit, now)) return false;
    begins = list.owner();
    if (!begins) return false;
  }
  const auto header = records::BatchHeader::Parse(batch.header.bytes());
  CHECK(header.has_value()) << header.error().detail;  // it was made here
  if (begins) {
    list.Begin(options_.directory->TakeSeat());
    needs_log_sync_ = true;
    const format::Segmented segmented{header->base_offset, header->base_offset};
    facts.push_back({format::SegmentedKey(*begins), format::EncodeSegmented(segmented)});
  }
  Share& share = ShareOf(family);
  share.began = share.began || begins;
  bytes_ += commit.admission.bytes;
  share.batches.push_back({.base_offset = header->base_offset,
                           .last_offset = header->last_offset(),
                           .max_timestamp = header->max_timestamp,
                           .header = batch.header.bytes(),
                           .records = batch.records.view()});
  share.bytes += commit.admission.bytes;
  if (commit.sync && !std::exchange(share.is_awaited, true)) awaited_.push_back(family);
  if (commit.sync_by && std::ranges::find(due_, family) == due_.end()) due_.push_back(family);
  TakeFacts(commit, share);
  return true;
}

// Small synced batches are better off in the WAL, where all partitions share one fsync. So are
// transactions, whose markers are written atomically only there.
bool SegmentWrites::BecomesSteady(SegmentList& list, const Commit& commit, TimePoint now) const {
  if (options_.busy_bytes == 0) return false;
  if (commit.sync || commit.sync_by || commit.batch->is_transactional())
    list.rate().Exclude(now, options_.steady);
  const SegmentDirectory& directory = *options_.directory;
  if (list.kept_back() || directory.kept_back()) return false;
  const std::size_t bytes = commit.admission.bytes;
  const bool has_high_rate =
      list.segmented() &&
      list.rate().AddHigh(bytes, list.BecomesBusy(bytes, now, options_.busy_bytes), now,
                          options_.steady);
  if (has_high_rate) list.SetSteadySeat(std::nullopt);
  const bool needs_seat = !has_high_rate && !list.has_steady_seat();
  if (needs_seat && !directory.admits_steady()) return false;
  if (!list.rate().Add(bytes, now, options_.steady)) return false;
  if (needs_seat) list.SetSteadySeat(directory.TakeSteadySeat());
  return true;
}

bool SegmentWrites::IsBusy(SegmentList& list, const Commit& commit, TimePoint now) {
  const std::size_t bytes = commit.admission.bytes;
  std::size_t limit = busy_limit_.At(now);
  if (options_.memory != nullptr) limit = options_.memory->Scale(limit);
  const bool shares_fsync = commit.sync && bytes < kSyncedAloneBytes;
  if (list.BecomesBusy(shares_fsync ? bytes / kSyncedBusyFactor : bytes, now, limit)) return true;
  // What can get no segments is not to push others into theirs.
  if (!list.kept_back()) busy_limit_.Add(bytes);
  return false;
}

// Whose family it is the batches do not tell.
void SegmentWrites::TakeFacts(Commit& commit, Share& share) {
  const auto told =
      std::ranges::partition(commit.facts, [](const auto& fact) { return !IsOfPartition(fact); });
  std::ranges::move(told, std::back_inserter(share.told));
  commit.facts.erase(told.begin(), told.end());
}

// The file that the share goes to. After a failure offsets may go on elsewhere.
rocksdb::Status SegmentWrites::Open(const Share& share) {
  SegmentList& list = share.family->segments();
  const Offset begin = share.batches.front().base_offset;
  if (list.open() != nullptr && list.open()->end() != begin) list.CloseOpen();
  if (list.open() != nullptr) return rocksdb::Status::OK();
  if (const Status forgotten = options_.journal->Forget({share.family->id(), begin}); !forgotten)
    return ToRocks(forgotten.error());
  Result<std::shared_ptr<Segment>> segment =
      Segment::Create(options_.directory, share.family->id(), begin);
  if (!segment) return ToRocks(segment.error());
  if (list.has_steady_seat()) (*segment)->AllocateSparingly();
  list.SetOpen(std::move(*segment));
  return rocksdb::Status::OK();
}

// A segment's first write gets its own fsync, so a replay never has to create a file.
bool SegmentWrites::SuitsJournal(const Share& share) {
  if (!share.is_awaited || share.bytes >= kJournaledBytesMax) return false;
  const std::shared_ptr<Segment>& open = share.family->segments().open();
  return open != nullptr && open->file_bytes() > 0 && open->is_durable();
}

bool SegmentWrites::UsesJournal() const {
  std::size_t count = 0, bytes = 0;
  for (const Share& share : shares_) {
    if (!SuitsJournal(share)) continue;
    ++count;
    bytes += share.bytes;
  }
  return count >= options_.journal_segments_min && bytes < count * kJournaledMeanMax &&
         !ProcessMemory::Own().IsShort();
}

rocksdb::Status SegmentWrites::Write() {
  GNEISS_FAULT_POINT("segment.before_write");
  const bool uses_journal = !awaited_.empty() && UsesJournal();
  for (const Share& share : shares_) {
    if (share.batches.empty()) continue;
    if (rocksdb::Status opened = Open(share); !opened.ok()) return opened;
    const std::shared_ptr<Segment>& open = share.family->segments().open();
    rocksdb::IOStatus written = uses_journal && SuitsJournal(share)
                                    ? options_.journal->Append(open, share.batches)
                                    : open->Append(share.batches);
    if (!written.ok()) return written;
  }
  GNEISS_FAULT_POINT("segment.before_log");
  return rocksdb::Status::OK();
}

void SegmentWrites::Publish() {
  if (std::exchange(has_batch_, false)) LastAppend::Note();
  if (shares_.empty()) return;
  bool full = false;
  const SegmentDirectory::Limits busy = options_.directory->BusyLimits();
  const SegmentDirectory::Limits steady = options_.directory->SteadyLimits();
  for (Share& share : shares_) {
    SegmentList& list = share.family->segments();
    list.ForgetFacts(share.written);
    if (share.batches.empty()) continue;
    share.batches.clear();
    if (share.batches.capacity() <= kSpareBatchesMax) {
      spare_batches_.push_back(std::move(share.batches));
    }
    if (options_.directory->crowded()) written_.push_back(share.family);
    list.SetHasDescriptor(true);
    const SegmentDirectory::Limits& limits = list.has_steady_seat() ? steady : busy;
    full = !list.Publish(std::move(share.told), limits) || full;
    if (list.open() != nullptr && list.open()->fact_count() >= limits.facts) {
      list.CloseOpen();
      full = true;
    }
    if (!share.began) continue;
    list.Began();
    options_.on_begin(share.family);
  }
  shares_.clear();
  if (full) options_.on_full();
}

// All segments of a partition: what was written before is older.
rocksdb::Status SegmentWrites::SyncAll(const std::vector<std::shared_ptr<Family>>& families) {
  if (families.empty()) return rocksdb::Status::OK();
  SegmentList::Segments unsynced;
  for (const auto& family : families) {
    const auto segments = family->segments().segments();
    if (segments == nullptr) continue;
    std::ranges::remove_copy_if(*segments, std::back_inserter(unsynced), &Segment::is_durable);
  }
  // The disk gets all of it before anybody waits for the first.
  if (unsynced.size() > 1) std::ranges::for_each(unsynced, &Segment::BeginSync);
  // Concurrent fsyncs share flushes of the disk's cache. Stacks count against the memory limit.
  constexpr std::size_t kHeadroomPerThread = std::size_t{256} << 20;
  const std::size_t threads =
      std::min(kSyncThreads, 1 + ProcessMemory::Own().Headroom() / kHeadroomPerThread);
  std::vector<Status> synced(unsynced.size());
  RunInParallel(syncers_, unsynced.size(), threads,
                [&](std::size_t i) { synced[i] = unsynced[i]->Sync(); });
  rocksdb::Status worst;
  for (const Status& one : synced) {
    if (!one && (worst.ok() || MayPass(worst))) worst = ToRocks(one.error());
  }
  return worst;
}

rocksdb::Status SegmentWrites::Sync() {
  if (!awaited_.empty()) bytes_ += options_.journal->Commit();
  const rocksdb::Status synced = SyncAll(std::exchange(awaited_, {}));
  for (const auto& family : std::exchange(written_, {})) {
    SegmentList& list = family->segments();
    if (list.open() != nullptr && list.open()->Rest()) list.SetHasDescriptor(false);
  }
  return synced;
}

rocksdb::Status SegmentWrites::SyncDue() {
  const rocksdb::Status synced = SyncAll(due_);
  if (synced.ok() || !MayPass(synced)) due_.clear();
  return synced;
}

bool SegmentWrites::IsForFileAlone(const Commit& commit) const {
  if (!commit.batch || commit.cut || commit.erase_prefix || commit.late_facts) return false;
  const SegmentList& list = commit.batch->family->segments();
  return list.open() != nullptr && !list.held() && std::ranges::all_of(commit.facts, IsOfPartition);
}

rocksdb::Status SegmentWrites::Undo() {
  if (!awaited_.empty()) options_.journal->Discard();
  rocksdb::Status all_undone;
  for (const Share& share : shares_) {
    SegmentList& list = share.family->segments();
    if (share.batches.empty()) continue;
    if (const std::shared_ptr<Segment> open = list.open()) {
      const Status undone = open->Undo();
      list.SetHasDescriptor(false);
      if (!undone && all_undone.ok()) all_undone = ToRocks(undone.error());
      if (undone && open->batches() == 0) {
        list.CloseOpen();
        options_.directory->Remove(open->file());
      }
    }
    if (share.began) list.End();  // the state family does not know of it
  }
  shares_.clear();
  awaited_.clear();
  return all_undone;
}

}  // namespace gneiss::engine
