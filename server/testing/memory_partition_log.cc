// SPDX-License-Identifier: Apache-2.0
#include "server/testing/memory_partition_log.h"

#include <algorithm>
#include <string>

#include "protocol/records/batch_builder.h"
#include "protocol/records/record_batch.h"

namespace gneiss::server::testing {
namespace {

constexpr Offset kEndless{std::numeric_limits<std::int64_t>::max()};

}  // namespace

records::ValidatedBatch ReadyToAppend(std::string batch) {
  const SharedBytes bytes = SharedBytes::Own(std::move(batch));
  const records::BatchHeader header = records::BatchHeader::Parse(bytes.view()).value();
  return {.header = header,
          .stamped = records::StampedHeader(bytes.view()),
          .records = bytes.Slice(records::kHeaderBytes, bytes.size() - records::kHeaderBytes)};
}

Offset MemoryPartitionLog::Put(int records) {
  records::BatchBuilder builder;
  for (int i = 0; i < records; ++i) builder.Add("k", "v", 1000);
  return Put(ReadyToAppend(builder.Build().value())).base_offset;
}

engine::AppendResult MemoryPartitionLog::Put(records::ValidatedBatch batch) {
  engine::AppendResult result;
  {
    const MutexLock lock(mutex_);
    batch.stamped.SetBaseOffset(log_end_);
    batch.stamped.SetLeaderEpoch(role_epoch_);
    result = {.base_offset = log_end_,
              .last_offset = log_end_ + batch.header.last_offset_delta,
              .log_start_offset = log_start_};
    std::string bytes(AsText(batch.stamped.bytes()));
    bytes += batch.records.text();
    batches_.push_back(
        {result.base_offset, result.last_offset, role_epoch_, SharedBytes::Own(std::move(bytes))});
    log_end_ = result.last_offset + 1;
    Raise();
  }
  WakeWatchers();
  return result;
}

void MemoryPartitionLog::HoldWork() {
  const MutexLock lock(mutex_);
  holds_work_ = true;
}

void MemoryPartitionLog::AwaitWork() {
  const MutexLock lock(mutex_);
  while (work_.empty()) work_came_.Wait(mutex_);
}

bool MemoryPartitionLog::FinishWork(const Status& status) {
  std::pair<Work, FetchedDone> oldest;
  {
    const MutexLock lock(mutex_);
    if (work_.empty()) return false;
    oldest = std::move(work_.front());
    work_.pop_front();
  }
  oldest.second(status ? oldest.first() : status);
  WakeWatchers();
  return true;
}

void MemoryPartitionLog::Restart(Offset log_end, Offset known_high_watermark) {
  const MutexLock lock(mutex_);
  work_.clear();
  CutAt(log_end);
  follows_ = false;
  role_epoch_ = kNoLeaderEpoch;
  high_watermark_ = replicated_to_ = std::clamp(known_high_watermark, log_start_, log_end_);
}

engine::LogOffsets MemoryPartitionLog::offsets() const {
  const MutexLock lock(mutex_);
  return {.log_start = log_start_,
          .last_stable = high_watermark_,
          .high_watermark = high_watermark_,
          .log_end = log_end_,
          .has_earlier_writes = has_earlier_writes_};
}

void MemoryPartitionLog::SetEarlierWrites(bool has_some) {
  const MutexLock lock(mutex_);
  has_earlier_writes_ = has_some;
}

LeaderEpoch MemoryPartitionLog::leader_epoch() const {
  const MutexLock lock(mutex_);
  return role_epoch_;
}

Status MemoryPartitionLog::BecomeLeader(LeaderEpoch epoch, engine::Replication replication) {
  {
    const MutexLock lock(mutex_);
    replicated_to_ = replication == engine::Replication::kNone ? kEndless : high_watermark_;
    follows_ = false;
    role_epoch_ = epoch;
    BeginEpoch(epoch, log_end_);
    Raise();
  }
  WakeWatchers();
  return {};
}

Status MemoryPartitionLog::BecomeFollower(LeaderEpoch epoch) {
  const MutexLock lock(mutex_);
  replicated_to_ = high_watermark_;
  follows_ = true;
  role_epoch_ = epoch;
  std::erase_if(epochs_, [this](const auto& known) REQUIRES(mutex_) {
    return known.second >= log_end_;  // the new leader may have begun its own there
  });
  return {};
}

void MemoryPartitionLog::ReplicatedTo(LeaderEpoch as, Offset end) {
  {
    const MutexLock lock(mutex_);
    if (as != role_epoch_) return;
    replicated_to_ = end;
    Raise();
  }
  WakeWatchers();
}

bool MemoryPartitionLog::HoldAt(LeaderEpoch as, Offset end) {
  const MutexLock lock(mutex_);
  if (as != role_epoch_ || high_watermark_ > end) return false;
  replicated_to_ = std::min(replicated_to_, end);
  return true;
}

void MemoryPartitionLog::Do(Work work, FetchedDone done) {
  {
    const MutexLock lock(mutex_);
    if (holds_work_) {
      work_.emplace_back(std::move(work), std::move(done));
      work_came_.NotifyAll();
      return;
    }
  }
  done(work());
  WakeWatchers();
}

Status MemoryPartitionLog::CheckFollows(LeaderEpoch as) const {
  if (follows_ && as == role_epoch_) return {};
  return Fail(Errc::kNotLeader, "this log does not follow in epoch " + std::to_string(as.value()));
}

void MemoryPartitionLog::AppendFetched(LeaderEpoch as, std::vector<SharedBytes> batches,
                                       FetchedDone done) {
  Do([this, as, batches = std::move(batches)] { return Take(as, batches); }, std::move(done));
}

Status MemoryPartitionLog::Take(LeaderEpoch as, const std::vector<SharedBytes>& batches) {
  const MutexLock lock(mutex_);
  GNEISS_RETURN_IF_ERROR(CheckFollows(as));
  for (const SharedBytes& bytes : batches) {
    GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(bytes.view()));
    const Offset begins = log_start_ == log_end_ ? header.last_offset() : header.base_offset;
    if (begins < log_end_) return Fail(Errc::kOutOfRange, "not behind the log's end");
    BeginEpoch(header.leader_epoch, std::max(header.base_offset, log_start_));
    batches_.push_back({header.base_offset, header.last_offset(), header.leader_epoch, bytes});
    log_end_ = header.next_offset();
  }
  Raise();
  return {};
}

void MemoryPartitionLog::Truncate(LeaderEpoch as, Offset to, FetchedDone done) {
  Do(
      [this, as, to]() -> Status {
        const MutexLock lock(mutex_);
        GNEISS_RETURN_IF_ERROR(CheckFollows(as));
        CutAt(to);
        return {};
      },
      std::move(done));
}

void MemoryPartitionLog::TruncateFullyAndStartAt(LeaderEpoch as, Offset log_start,
                                                 FetchedDone done) {
  Do(
      [this, as, log_start]() -> Status {
        const MutexLock lock(mutex_);
        GNEISS_RETURN_IF_ERROR(CheckFollows(as));
        batches_.clear();
        epochs_.clear();
        log_start_ = log_end_ = high_watermark_ = replicated_to_ = log_start;
        return {};
      },
      std::move(done));
}

void MemoryPartitionLog::BeginEpoch(LeaderEpoch epoch, Offset start) {
  if (!epochs_.empty() && epoch <= epochs_.back().first) return;
  while (!epochs_.empty() && epochs_.back().second >= start) epochs_.pop_back();
  epochs_.emplace_back(epoch, start);
}

// A batch that reaches over `to` goes as a whole.
void MemoryPartitionLog::CutAt(Offset to) {
  while (!batches_.empty() && batches_.back().last >= to) batches_.pop_back();
  if (to < log_end_) log_end_ = batches_.empty() ? log_start_ : batches_.back().last + 1;
  while (!epochs_.empty() && epochs_.back().second >= log_end_) epochs_.pop_back();
  high_watermark_ = std::min(high_watermark_, log_end_);
  replicated_to_ = high_watermark_;
}

void MemoryPartitionLog::Raise() {
  high_watermark_ = std::max(high_watermark_, std::min(log_end_, replicated_to_));
}

void MemoryPartitionLog::Append(records::ValidatedBatch batch, const engine::AppendTerms& terms,
                                engine::AppendDone done) {
  {
    const MutexLock lock(mutex_);
    if (follows_ || (terms.as != kNoLeaderEpoch && terms.as != role_epoch_)) {
      return done(Fail(Errc::kNotLeader, "another broker leads"));
    }
  }
  done(Put(std::move(batch)));
}

std::vector<MemoryPartitionLog::Batch>::const_iterator MemoryPartitionLog::FirstWith(
    Offset offset) const {
  return std::ranges::lower_bound(batches_, offset, {}, &Batch::last);
}

Result<engine::ReadView> MemoryPartitionLog::Read(Offset from,
                                                  const engine::ReadLimits& limits) const {
  const MutexLock lock(mutex_);
  if (from < log_start_ || from > log_end_) return Fail(Errc::kOutOfRange, "not in the log");
  engine::ReadView view;
  for (auto batch = FirstWith(from); batch != batches_.end(); ++batch) {
    if (batch->base >= limits.upper_bound) break;
    const bool first = view.batches.empty() && limits.at_least_one_batch;
    if (!first && view.bytes + batch->bytes.size() > limits.bytes_max) break;
    view.bytes += batch->bytes.size();
    view.batches.push_back(batch->bytes);
  }
  return view;
}

engine::EpochEnd MemoryPartitionLog::EndOffsetForEpoch(LeaderEpoch epoch) const {
  const MutexLock lock(mutex_);
  if (epochs_.empty() || epoch > epochs_.back().first) return {};
  if (epoch == epochs_.back().first) return {epoch, log_end_};
  const auto next =
      std::ranges::upper_bound(epochs_, epoch, {}, &decltype(epochs_)::value_type::first);
  if (next == epochs_.begin()) return {epoch, next->second};
  return {std::prev(next)->first, next->second};
}

LeaderEpoch MemoryPartitionLog::EpochAt(Offset offset) const {
  const MutexLock lock(mutex_);
  LeaderEpoch found = kNoLeaderEpoch;
  for (const auto& [epoch, start] : epochs_) {
    if (start <= offset) found = epoch;
  }
  return found;
}

void MemoryPartitionLog::AdvanceLogStart(Offset to,
                                         std::move_only_function<void(Result<Offset>)> done) {
  {
    const MutexLock lock(mutex_);
    if (to > high_watermark_) return done(Fail(Errc::kOutOfRange, "above the high watermark"));
    log_start_ = std::max(log_start_, to);
    while (!batches_.empty() && batches_.front().last < log_start_)
      batches_.erase(batches_.begin());
    while (epochs_.size() > 1 && epochs_[1].second <= log_start_) epochs_.erase(epochs_.begin());
    if (!epochs_.empty()) epochs_.front().second = std::max(epochs_.front().second, log_start_);
    to = log_start_;
  }
  done(to);
}

engine::PartitionLog::WatchId MemoryPartitionLog::Add(Watch watch) {
  const MutexLock lock(mutex_);
  if ((watch.of_log_end ? log_end_ : high_watermark_) > watch.beyond) return 0;
  watches_.emplace(++last_watch_, std::move(watch));
  return last_watch_;
}

engine::PartitionLog::WatchId MemoryPartitionLog::WatchHighWatermark(
    Offset beyond, std::move_only_function<void()> wake) {
  return Add({beyond, false, std::move(wake)});
}

engine::PartitionLog::WatchId MemoryPartitionLog::WatchLogEnd(
    Offset beyond, std::move_only_function<void()> wake) {
  return Add({beyond, true, std::move(wake)});
}

void MemoryPartitionLog::Unwatch(WatchId id) {
  const MutexLock lock(mutex_);
  watches_.erase(id);
}

void MemoryPartitionLog::WakeAll() {
  std::map<WatchId, Watch> watches;
  {
    const MutexLock lock(mutex_);
    watches.swap(watches_);
  }
  for (auto& [id, watch] : watches) watch.wake();
}

void MemoryPartitionLog::WakeWatchers() {
  Wakes wakes;
  {
    const MutexLock lock(mutex_);
    for (auto watch = watches_.begin(); watch != watches_.end();) {
      const Watch& waits = watch->second;
      if ((waits.of_log_end ? log_end_ : high_watermark_) > waits.beyond) {
        wakes.push_back(std::move(watch->second.wake));
        watch = watches_.erase(watch);
      } else {
        ++watch;
      }
    }
  }
  for (auto& wake : wakes) wake();
}

}  // namespace gneiss::server::testing
