// SPDX-License-Identifier: Apache-2.0
#include "engine/store/segment_writes.h"

#include <glog/logging.h>

#include <algorithm>
#include <future>
#include <optional>
#include <utility>

#include "engine/base/fault_point.h"
#include "engine/base/rocks_status.h"
#include "engine/store/committer.h"
#include "engine/store/last_append.h"

namespace gneiss::engine {
namespace {

// An fsync of its own is worth so much that is written once instead of twice.
constexpr std::size_t kSyncedAloneBytes = std::size_t{64} << 10;
// A checkpoint costs a partition less than a flush of its memtable, and it is fsynced either way.
constexpr std::size_t kSyncedSteadyFactor = 4;
// Smaller synced batches are written twice either way, so segments pay off only at a higher rate.
constexpr std::size_t kSyncedBusyFactor = 8;
// A longer list of batches is not kept for the next group.
constexpr std::size_t kSpareBatchesMax = 8;
// The fsyncs of several groups keep the disk busy.
constexpr std::size_t kSyncers = 4;

bool IsOfPartition(const format::StateFact& fact) {
  return fact.key.front() == static_cast<char>(format::KeySpace::kPartition);
}

void AddUnsynced(const SegmentList& list, SegmentList::Segments& unsynced) {
  if (const auto segments = list.segments())
    std::ranges::remove_copy_if(*segments, std::back_inserter(unsynced), &Segment::is_synced);
}

}  // namespace

SegmentWrites::SegmentWrites(Options options)
    : options_(std::move(options)),
      busy_limit_(options_.busy_bytes),
      syncers_("segment-sync",
               {.threads_max = SyncThreadsOf(kSyncers), .idle_max = std::chrono::seconds(10)}) {}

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
      if (commit.facts.empty() && !list.is_durable()) list.rate().NoteSync(now, options_.steady);
    }
    if (!list.segmented()) return false;
    std::vector<format::StateFact>& written = ShareOf(family).written;
    written.insert(written.end(), commit.facts.begin(), commit.facts.end());
    return false;
  }
  const Commit::Batch& batch = *commit.batch;
  has_batch_ = true;
  if (commit.defers_sync && !list.StayInLog()) commit.sync = true;
  has_deferred_ = has_deferred_ || commit.defers_sync;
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
  share.bytes += share.batches.back().bytes();
  if (commit.sync && !std::exchange(share.is_awaited, true)) awaited_.push_back(family);
  if (has_deferred_ && batch.is_transactional()) follows_deferred_ = true;
  if (commit.sync_by && std::ranges::find(due_, family) == due_.end()) due_.push_back(family);
  TakeFacts(commit, share);
  return true;
}

// Transactions are better off in the WAL, where their markers are written atomically. So are
// batches under flush.ms, which share one fsync there.
bool SegmentWrites::BecomesSteady(SegmentList& list, const Commit& commit, TimePoint now) const {
  if (options_.busy_bytes == 0) return false;
  if (commit.sync_by || commit.batch->is_transactional()) list.rate().Exclude(now, options_.steady);
  list.rate().NoteWrite(commit.sync, now, options_.steady);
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
  const std::size_t weight = commit.sync ? kSyncedSteadyFactor : 1;
  if (!list.rate().Add(weight * bytes, now, options_.steady, LastAppend::idle_at())) return false;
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

// A crash must not keep a new segment and take synced batches before it, which may still be on
// their way to the disk: a start would find a gap, and doubt the transactions that span it.
Status SegmentWrites::SyncBeforeRolls() {
  SegmentList::Segments unsynced;
  for (const Share& share : shares_) {
    if (share.batches.empty()) continue;
    SegmentList& list = share.family->segments();
    // After a failure offsets may go on elsewhere.
    if (list.open() != nullptr && list.open()->end() != share.batches.front().base_offset)
      list.CloseOpen();
    if (list.open() == nullptr && (share.is_awaited || list.is_durable() || list.is_syncing()))
      AddUnsynced(list, unsynced);
  }
  return SyncNow(unsynced);
}

// The file that the share goes to.
rocksdb::Status SegmentWrites::Open(const Share& share) {
  SegmentList& list = share.family->segments();
  const Offset begin = share.batches.front().base_offset;
  if (list.open() != nullptr) return rocksdb::Status::OK();
  if (const Status forgotten = options_.journal->Forget({share.family->id(), begin}); !forgotten)
    return ToRocks(forgotten.error());
  Result<std::shared_ptr<Segment>> segment =
      Segment::Create(options_.directory, share.family->id(), begin);
  if (!segment) return ToRocks(segment.error());
  list.SetDurable(false);
  if (list.has_steady_seat()) (*segment)->AllocateSparingly();
  list.SetOpen(std::move(*segment));
  return rocksdb::Status::OK();
}

// A segment's first write gets its own fsync, so a replay never has to create a file.
bool SegmentWrites::MayJournal(const SegmentList& list) const {
  return list.open() != nullptr && list.is_durable() && options_.journal->is_usable();
}

rocksdb::Status SegmentWrites::Write() {
  GNEISS_FAULT_POINT("segment.before_write");
  if (const Status synced = SyncBeforeRolls(); !synced) return ToRocks(synced.error());
  for (Share& share : shares_) {
    if (share.batches.empty()) continue;
    if (rocksdb::Status opened = Open(share); !opened.ok()) return opened;
    SegmentList& list = share.family->segments();
    const bool suits_journal = share.is_awaited && share.bytes < kJournaledBytesMax;
    if (suits_journal) list.AwaitSync();  // a record must not be durable before what it continues
    share.is_journaled = suits_journal && MayJournal(list);
    if (share.is_journaled) continue;
    list.SetDurable(false);
    const std::size_t for_tail = suits_journal ? options_.directory->TailBytesMax() : 0;
    if (rocksdb::IOStatus written = list.open()->Append(share.batches, for_tail); !written.ok())
      return written;
  }
  GNEISS_FAULT_POINT("segment.before_log");
  return rocksdb::Status::OK();
}

std::vector<Journal::Append> SegmentWrites::Publish() {
  if (std::exchange(has_batch_, false)) LastAppend::Note(options_.idle_time);
  std::vector<Journal::Append> journaled;
  if (shares_.empty()) return journaled;
  bool full = false;
  const SegmentDirectory::Limits busy = options_.directory->BusyLimits();
  const SegmentDirectory::Limits steady = options_.directory->SteadyLimits();
  for (Share& share : shares_) {
    SegmentList& list = share.family->segments();
    list.ForgetFacts(share.written);
    if (share.batches.empty()) continue;
    const std::shared_ptr<Segment>& open = list.open();
    std::uint64_t position = 0;
    if (share.is_journaled) {
      journaled.reserve(shares_.size());
      journaled.push_back({open, open->AppendToTail(share.batches, std::move(share.told))});
      position = journaled.back().added.position;
    } else {
      position = open->file_bytes();
      open->Publish(std::move(share.told));
      if (options_.directory->crowded()) written_.push_back(share.family);
    }
    list.SetHasDescriptor(!share.is_journaled);
    share.batches.clear();
    if (share.batches.capacity() <= kSpareBatchesMax) {
      spare_batches_.push_back(std::move(share.batches));
    }
    full = !list.Published(position, list.has_steady_seat() ? steady : busy) || full;
    if (!share.began) continue;
    list.Began();
    options_.on_begin(share.family);
  }
  shares_.clear();
  if (full) options_.on_full();
  return journaled;
}

// All segments of a partition: what was written before is older.
SegmentList::Segments SegmentWrites::UnsyncedOf(
    const std::vector<std::shared_ptr<Family>>& families) {
  SegmentList::Segments unsynced;
  for (const auto& family : families) {
    if (!family->segments().is_durable()) AddUnsynced(family->segments(), unsynced);
  }
  return unsynced;
}

Status SegmentWrites::SyncAll(const SegmentList::Segments& segments) const {
  if (segments.empty()) return {};
  return options_.journal->RunSyncs(segments.size(),
                                    [&](std::size_t i) { return segments[i]->Sync(); });
}

Status SegmentWrites::SyncNow(const SegmentList::Segments& segments) const {
  std::ranges::for_each(segments, &Segment::BeginSync);
  return SyncAll(segments);
}

void SegmentWrites::BeginSync(const std::function<Synced()>& add_wait) {
  SegmentList::Segments unsynced = UnsyncedOf(awaited_);
  // The disk gets all of it while the syncers still wait for earlier groups.
  std::ranges::for_each(unsynced, &Segment::BeginSync);
  for (const auto& family : std::exchange(written_, {})) {
    SegmentList& list = family->segments();
    if (list.open() != nullptr && list.open()->Rest()) list.SetHasDescriptor(false);
  }
  if (unsynced.empty()) {
    for (const auto& family : awaited_) family->segments().SetDurable(true);
    return awaited_.clear();
  }
  std::promise<bool> promise;
  const std::shared_future<bool> is_synced = promise.get_future();
  for (const auto& family : awaited_) family->segments().SetSyncing(is_synced);
  awaited_.clear();
  Worker::Task sync = [this, unsynced = std::move(unsynced), promise = std::move(promise),
                       done = add_wait()] mutable {
    const Status synced = SyncAll(unsynced);
    if (!synced) options_.journal->NoteFailed(unsynced);
    unsynced.clear();
    promise.set_value(synced.has_value());
    done(synced);
  };
  // NOLINTNEXTLINE(bugprone-use-after-move): a refused task is not moved from
  if (!syncers_.Post(std::move(sync))) sync();
}

void SegmentWrites::Stop() {
  syncers_.Stop();
  if (options_.journal != nullptr) options_.journal->AwaitWriter();
}

rocksdb::Status SegmentWrites::SyncFailed() {
  const Status synced = options_.journal != nullptr ? options_.journal->SyncFailed() : Status();
  return synced ? rocksdb::IOStatus::OK() : ToRocks(synced.error());
}

rocksdb::Status SegmentWrites::SyncDue() {
  const Status synced = SyncNow(UnsyncedOf(due_));
  if (synced || synced.error().code != Errc::kDiskFull) due_.clear();
  return synced ? rocksdb::IOStatus::OK() : ToRocks(synced.error());
}

bool SegmentWrites::IsForJournalAlone(const Commit& commit) const {
  if (!commit.batch || commit.cut || commit.erase_prefix || commit.late_facts) return false;
  if (!commit.sync || commit.is_proof || commit.batch->is_transactional()) return false;
  const SegmentList& list = commit.batch->family->segments();
  return !needs_log_sync_ && !list.held() && MayJournal(list) &&
         std::ranges::all_of(commit.facts, IsOfPartition);
}

rocksdb::Status SegmentWrites::Undo() {
  rocksdb::Status all_undone;
  for (const Share& share : shares_) {
    SegmentList& list = share.family->segments();
    if (share.batches.empty() || share.is_journaled) continue;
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
