// SPDX-License-Identifier: Apache-2.0
#include "engine/store/segment_writes.h"

#include <glog/logging.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "engine/base/fault_point.h"
#include "engine/base/rocks_status.h"
#include "engine/store/committer.h"

namespace gneiss::engine {
namespace {

// An fsync of its own is worth so much that is written once instead of twice.
constexpr std::size_t kSyncedAloneBytes = std::size_t{64} << 10;
// A longer list of batches is not kept for the next group.
constexpr std::size_t kSpareBatchesMax = 8;

bool IsOfPartition(const format::StateFact& fact) {
  return fact.key.front() == static_cast<char>(format::KeySpace::kPartition);
}

}  // namespace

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
    if (commit.syncs_segments) awaited_.push_back(family);
    if (!list.segmented()) return false;
    std::vector<format::StateFact>& written = ShareOf(family).written;
    written.insert(written.end(), commit.facts.begin(), commit.facts.end());
    return false;
  }
  const Commit::Batch& batch = *commit.batch;
  std::optional<format::PartitionRef> begins;
  if (!list.segmented()) {
    if (options_.busy_bytes == 0 || options_.directory->kept_back()) return false;
    if (options_.directory->full()) return false;
    if (!IsBusy(list, commit, now)) return false;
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
  if (commit.sync) awaited_.push_back(family);
  if (commit.sync_by && std::ranges::find(due_, family) == due_.end()) due_.push_back(family);
  TakeFacts(commit, share);
  return true;
}

bool SegmentWrites::IsBusy(SegmentList& list, const Commit& commit, TimePoint now) {
  // Who waits for an fsync of little shares that of the log with all others.
  const bool shares = commit.sync && commit.admission.bytes < kSyncedAloneBytes;
  std::size_t limit = busy_limit_.At(now);
  if (options_.memory != nullptr) limit = options_.memory->Scale(limit);
  if (shares) limit = std::max(limit, std::size_t{1});
  if (list.BecomesBusy(shares ? 0 : commit.admission.bytes, now, limit)) return true;
  // What can get no segments is not to push others into theirs.
  if (!shares && !list.kept_back()) busy_limit_.Add(commit.admission.bytes);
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
  Result<std::shared_ptr<Segment>> segment =
      Segment::Create(options_.directory, share.family->id(), begin);
  if (!segment) return ToRocks(segment.error());
  list.SetOpen(std::move(*segment));
  return rocksdb::Status::OK();
}

rocksdb::Status SegmentWrites::Write() {
  GNEISS_FAULT_POINT("segment.before_write");
  for (const Share& share : shares_) {
    if (share.batches.empty()) continue;
    if (rocksdb::Status opened = Open(share); !opened.ok()) return opened;
    rocksdb::IOStatus written = share.family->segments().open()->Append(share.batches);
    if (!written.ok()) return written;
  }
  GNEISS_FAULT_POINT("segment.before_log");
  return rocksdb::Status::OK();
}

void SegmentWrites::Publish() {
  if (shares_.empty()) return;
  bool full = false;
  const std::int64_t bytes_max = options_.directory->SegmentBytesMax();
  const std::size_t batches_max = options_.directory->SegmentBatchesMax();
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
    full = !list.Publish(std::move(share.told), bytes_max, batches_max) || full;
    if (list.open() != nullptr &&
        list.open()->fact_count() >= options_.directory->SegmentFactsMax()) {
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
  // The disk gets all of it before anybody waits for the first.
  for (const auto& family : families) {
    const auto& open = family->segments().open();
    if (families.size() > 1 && open != nullptr) open->BeginSync();
  }
  for (const auto& family : families) {
    const auto segments = family->segments().segments();
    if (segments == nullptr) continue;
    for (const auto& segment : *segments) {
      if (const Status synced = segment->Sync(); !synced) return ToRocks(synced.error());
    }
  }
  return rocksdb::Status::OK();
}

rocksdb::Status SegmentWrites::Sync() {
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
