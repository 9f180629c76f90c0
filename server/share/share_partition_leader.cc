// SPDX-License-Identifier: Apache-2.0
#include "server/share/share_partition_leader.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>
#include <boost/asio/post.hpp>

#include "server/base/burst_log.h"
#include "server/base/isolation_level.h"
#include "server/base/text.h"
#include "server/replica/partitions/view_charge.h"
#include "server/share/dead_letters/dead_letter_writer.h"

namespace gneiss::server {
namespace {

// A read acquires nothing if its batches are aborted, or another fetch was faster.
constexpr int kShareReadAttempts = 4;

bool MeetsByteLimits(const ShareLogRead& read, const ShareReadRange& range,
                     const ShareFetchLimits& limits) {
  if (read.batches.empty()) return true;
  if (read.view.bytes > limits.bytes_max) return limits.at_least_one_batch;
  const bool has_more = read.batches.back().last + 1 < range.readable_end.value();
  return has_more || read.view.bytes >= limits.bytes_min;
}

// False: there is no memory for its first batch.
bool ChargeRead(const ShareFetchLimits& limits, const engine::PartitionLog& log,
                ShareLogRead& read) {
  if (ChargeView(limits.account, log, limits.at_least_one_batch, read.view)) return true;
  read.batches.resize(read.view.batches.size());
  return !read.batches.empty();
}

std::int8_t IsolationOf(const ShareReadRange& range) {
  return range.read_committed ? kReadCommitted : kReadUncommitted;
}

}  // namespace

SharePartitionLeader::SharePartitionLeader(const Services& services, std::string group,
                                           PartitionPtr partition,
                                           const SharePartitionConfig& config)
    : services_(services),
      group_(std::move(group)),
      partition_(std::move(partition)),
      latest_(config.read_committed ? partition_->log->offsets().last_stable
                                    : partition_->log->offsets().high_watermark),
      config_(config) {}

template <class Change>
void SharePartitionLeader::Update(Change change) {
  std::optional<ShareState> write;
  std::vector<ArchivingRange> dead_letters;
  {
    const MutexLock lock(mutex_);
    if (state_ == nullptr) return;
    const TimePoint now = services_.clock.Now();
    change(*state_, now);
    write = state_->TakeWrite(now);
    if (write) {
      CHECK(in_current_write_.empty()) << "two state writes are in flight";
      in_current_write_.swap(in_next_write_);
    }
    dead_letters = state_->TakeDeadLetters();
    if (const auto deadline = state_->NextDeadline()) SetAlarm(*deadline);
    waiters_.NoteChange();
    WakeOrWatch();
  }
  for (const ArchivingRange& range : dead_letters) WriteDeadLetters(range);
  if (!write) return;
  Submit(ShareStateOperation::kWrite, std::move(*write),
         [](SharePartitionLeader& self, const ShareStateResult& result) {
           self.OnStateWritten(result.error);
         });
}

void SharePartitionLeader::Submit(ShareStateOperation operation, ShareState state,
                                  StateHandler handler) {
  const int writes =
      operation == ShareStateOperation::kWrite || operation == ShareStateOperation::kInitialize ? 1
                                                                                                : 0;
  {
    const MutexLock lock(mutex_);
    if (close_error_ != ErrorCode::kNone) return;
    writes_in_flight_ += writes;
  }
  services_.persister.Submit({.operation = operation,
                              .key = {group_, partition_->topic_id, partition_->tp.partition},
                              .state = std::move(state)},
                             [weak = weak_from_this(), writes,
                              then = std::move(handler)](ShareStateResult result) mutable {
                               const auto self = weak.lock();
                               if (self == nullptr) return;
                               self->writes_in_flight_ -= writes;
                               then(*self, std::move(result));
                             });
}

std::string SharePartitionLeader::LogFields() const {
  return " group=" + Quotable(group_) + " partition=" + partition_->tp.ToString();
}

bool SharePartitionLeader::MayBeReplaced(const Partition& current) const {
  return writes_in_flight_ == 0 || current.leader_epoch > partition_->leader_epoch;
}

void SharePartitionLeader::Close() {
  const MutexLock lock(mutex_);
  CloseWith(ErrorCode::kNotLeaderOrFollower);
}

bool SharePartitionLeader::CloseIfIdle() {
  const MutexLock lock(mutex_);
  if (writes_in_flight_ > 0 || (state_ != nullptr && !state_->IsIdle())) return false;
  CloseWith(ErrorCode::kNotLeaderOrFollower);
  return true;
}

void SharePartitionLeader::CloseWith(ErrorCode error) {
  close_error_ = error;
  state_.reset();
  alarm_.reset();
  if (watch_ != 0) partition_->log->Unwatch(std::exchange(watch_, 0));
  for (AcknowledgeDone& done : std::exchange(in_current_write_, {})) done(error, {});
  for (AcknowledgeDone& done : std::exchange(in_next_write_, {})) done(error, {});
  waiters_.WakeAll();
}

bool SharePartitionLeader::Serves(const Partition& current) const {
  const MutexLock lock(mutex_);
  return close_error_ == ErrorCode::kNone && current.log == partition_->log &&
         (current.config == partition_->config ||
          (current.config->link.source == partition_->config->link.source &&
           current.config->link.IsCopy() == partition_->config->link.IsCopy())) &&
         current.leader_epoch <= partition_->leader_epoch;
}

void SharePartitionLeader::SetConfig(const SharePartitionConfig& config) {
  const MutexLock lock(mutex_);
  config_ = config;
  if (state_ == nullptr) return;
  state_->SetConfig(config);
  waiters_.NoteChange();
  WakeOrWatch();
}

std::optional<SharePartitionStats> SharePartitionLeader::Stats() const {
  const MutexLock lock(mutex_);
  if (state_ == nullptr) return std::nullopt;
  const auto counts = state_->Counts(ReadableEnd(partition_->log->offsets()).value());
  return SharePartitionStats{.group = group_,
                             .tp = partition_->tp,
                             .start_offset = Offset(state_->start_offset()),
                             .waiting = counts.waiting,
                             .held = counts.held,
                             .archiving = counts.archiving,
                             .redeliveries = counts.redeliveries};
}

std::vector<BlockingRecord> SharePartitionLeader::BlockingRecords() const {
  const MutexLock lock(mutex_);
  return state_ == nullptr ? std::vector<BlockingRecord>() : state_->BlockingRecords();
}

std::optional<HeldKeys> SharePartitionLeader::KeysHeldBy(std::string_view member) const {
  if (!partition_->config->events.key_order) return std::nullopt;
  const MutexLock lock(mutex_);
  return state_ == nullptr ? std::nullopt : state_->KeysHeldBy(member);
}

Offset SharePartitionLeader::ReadableEnd(const engine::LogOffsets& offsets) const {
  return config_.read_committed ? offsets.last_stable : offsets.high_watermark;
}

std::optional<ShareReadRange> SharePartitionLeader::PlanRead(const AcquireRequest& request,
                                                             ErrorCode& error) {
  const MutexLock lock(mutex_);
  error = close_error_;
  if (!MayAcquire()) return std::nullopt;
  if (partition_->config->events.key_order) state_->OnFetch(request.member, services_.clock.Now());
  const std::optional<std::int64_t> next = state_->NextFetchOffset();
  const engine::LogOffsets offsets = partition_->log->offsets();
  // The state is stored with our leader epoch, so it must not name records of a later one.
  if (partition_->log->leader_epoch() > partition_->leader_epoch) {
    error = ErrorCode::kNotLeaderOrFollower;
    return std::nullopt;
  }
  if (!next) return std::nullopt;
  return ShareReadRange{Offset(*next),        Offset(state_->WantedEnd(*next, request.max_records)),
                        ReadableEnd(offsets), config_.read_committed,
                        offsets.rewind_id,    state_->HashedEnd()};
}

CopySource* SharePartitionLeader::Source() const {
  const bool is_copy = services_.source_of && partition_->config->link.IsCopy();
  return is_copy ? services_.source_of(*partition_) : nullptr;
}

std::optional<ShareFetchResult> SharePartitionLeader::Fetch(const ShareFetchLimits& limits,
                                                            engine::ReadTier tier) {
  const engine::PartitionLog& log = *partition_->log;
  const bool was_cache =
      services_.source_of && partition_->config->link.mode == UpstreamMode::kCache;
  CopySource* const cache = was_cache ? Source() : nullptr;
  CheckStateIfDue();
  ShareFetchResult result;
  for (int attempt = 0; attempt < kShareReadAttempts && result.acquired.empty(); ++attempt) {
    const auto planned = PlanRead(limits.acquire, result.error);
    if (!planned) break;
    ShareReadRange range = *planned;
    if (cache != nullptr && (cache->StatusOf(*partition_).is_denied ||
                             !cache->NoteRead(*partition_, range.from, IsolationOf(range)))) {
      if (range.hashed_end && tier == engine::ReadTier::kMemory) return std::nullopt;
      auto read = ReadMiss(*cache, range, limits.bytes_max, result);
      if (!read || (read->view.bytes > limits.bytes_max && !limits.at_least_one_batch)) break;
      if (!ChargeRead(limits, log, *read)) break;
      read->view.batches.Compact();  // or it keeps all of upstream's response alive
      Acquire(limits, range, *read, result);
      continue;
    }
    if (was_cache && cache == nullptr && range.from < log.offsets().log_start) {
      SetMiss(Miss::kWaiting);  // for an upstream, or for a reload as a local topic
      break;
    }
    if (was_cache || (has_awaited_download_ && has_awaited_download_.exchange(false)))
      SetMiss(Miss::kNone);
    if (range.from >= range.readable_end) break;
    range.wanted_end = std::min(range.wanted_end, range.readable_end);
    if (range.NeedsKeys() && tier == engine::ReadTier::kMemory) return std::nullopt;
    Result<ShareLogRead> read =
        ReadForShareFetch(log, range, limits.bytes_max, tier, AllowanceOf(limits.account));
    if (!read) {
      const Errc code = read.error().code;
      if (code == Errc::kWouldBlock) return std::nullopt;
      if (code == Errc::kRemotePending) {
        AwaitDownload(range.from);
        break;
      }
      if (code != Errc::kOutOfRange) {
        LOG_BURST(WARNING, "a share group cannot read its next record")
            << LogFields() << " offset=" << range.from << ": " << read.error().detail;
        return ShareFetchResult{.error = ToKafka(code)};
      }
      if (!was_cache) SkipBelow(log.offsets().log_start);
      continue;
    }
    // An empty read skips offsets, but those of a cache that has restarted meanwhile still exist.
    if (cache != nullptr && log.offsets().rewind_id != range.rewind_id) continue;
    if (range.hashed_end && tier == engine::ReadTier::kMemory && !MayTrimOnLoop(*read))
      return std::nullopt;
    if (!MeetsByteLimits(*read, range, limits) || !ChargeRead(limits, log, *read)) break;
    Acquire(limits, range, *read, result);
  }
  return result;
}

void SharePartitionLeader::Acquire(const ShareFetchLimits& limits, const ShareReadRange& range,
                                   const ShareLogRead& read, ShareFetchResult& result) {
  const std::int64_t hash_from = std::max(range.from.value(), range.hashed_end.value_or(0));
  const Result<HashedKeys> keys = range.NeedsKeys() ? HashKeys(read, hash_from) : HashedKeys();
  Update([&](SharePartition& state, TimePoint now) {
    if (keys) state.AddKeys(*keys);
    if (read.batches.empty()) {
      state.Skip(range.from.value(), range.readable_end.value() - 1, now);
    } else {
      result.acquired = state.Acquire(limits.acquire, range.from.value(), read.batches, now);
    }
  });
  if (!keys && result.acquired.empty()) {
    LOG_BURST(WARNING, "a share group cannot read the key of its next record")
        << LogFields() << " offset=" << hash_from << ": " << keys.error().detail;
    result.error = ErrorCode::kCorruptMessage;
  }
  engine::BatchList batches =
      AcquiredBatches(read, result.acquired, /*trims=*/range.hashed_end.has_value());
  result.batch_count = batches.size();
  for (Fragment& run : std::move(batches).ToFragments()) result.records.Append(std::move(run));
}

void SharePartitionLeader::SkipBelow(Offset log_start) {
  Update([&](SharePartition& state, TimePoint now) { state.Skip(0, log_start.value() - 1, now); });
}

// At least one batch, or nothing.
std::optional<ShareLogRead> SharePartitionLeader::ReadMiss(CopySource& source,
                                                           const ShareReadRange& range,
                                                           std::size_t bytes_max,
                                                           ShareFetchResult& result) {
  SetMiss(Miss::kWaiting);
  const CacheMiss miss{partition_, range.from};
  const auto wake = [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->SetMiss(Miss::kReady);
  };
  const UpstreamRecordsPtr read = source.Read({&miss, 1}, IsolationOf(range), wake).front();
  if (read == nullptr) return std::nullopt;
  if (read->error == ErrorCode::kTopicAuthorizationFailed) {
    result = {.error = read->error, .is_denied_upstream = true};
  } else if (read->error == ErrorCode::kOffsetOutOfRange && range.from < read->log_start) {
    SkipBelow(read->log_start);
    SetMiss(Miss::kReady);
  } else if (read->error == ErrorCode::kOffsetOutOfRange) {
    LOG_BURST(WARNING, "a share group is beyond upstream's log end")
        << LogFields() << " offset=" << range.from
        << ": reset its offsets, or it skips the new records below this offset";
  }
  if (read->batches.empty()) return std::nullopt;
  SetMiss(Miss::kReady);
  return ReadForShareFetch(*read, range, bytes_max);
}

void SharePartitionLeader::AwaitDownload(Offset from) {
  SetMiss(Miss::kWaiting);
  has_awaited_download_ = true;
  // Not kReady: that would keep waking fetches if it came after the last record was read.
  const auto wake = [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    const MutexLock lock(self->mutex_);
    self->miss_ = Miss::kNone;
    self->waiters_.NoteChange();
    self->WakeOrWatch();
  };
  if (!partition_->log->WatchRemote(from, wake)) wake();
}

void SharePartitionLeader::SetMiss(Miss miss) {
  const MutexLock lock(mutex_);
  miss_ = miss;
  if (miss != Miss::kReady) return;
  waiters_.NoteChange();
  WakeOrWatch();
}

void SharePartitionLeader::Acknowledge(std::string_view member,
                                       std::span<const ShareAcknowledgement> batches,
                                       bool renew_allowed, AcknowledgeDone done) {
  {
    const MutexLock lock(mutex_);
    if (state_ == nullptr) {
      done(ErrorCode::kInvalidRecordState, "The share partition was reloaded; its locks are gone.");
      return;
    }
    const AcknowledgeOutcome outcome =
        state_->Acknowledge(member, batches, renew_allowed, services_.clock.Now());
    if (outcome.needs_write) {
      in_next_write_.push_back(std::move(done));
    } else {
      done(outcome.error, outcome.error_message);
    }
  }
  Update([](SharePartition&, TimePoint) {});
}

void SharePartitionLeader::OnStateWritten(ErrorCode error) {
  {
    const MutexLock lock(mutex_);
    if (state_ == nullptr) return;
    const TimePoint now = services_.clock.Now();
    if (error == ErrorCode::kNone) {
      checked_at_ = now;
    } else {
      LOG_BURST(WARNING, "cannot write the state of a share partition")
          << LogFields() << " error=" << ToString(error);
    }
    if (error == ErrorCode::kFencedLeaderEpoch || error == ErrorCode::kFencedStateEpoch ||
        error == ErrorCode::kInvalidRequest) {  // the last: the state was deleted
      CloseWith(ErrorCode::kNotLeaderOrFollower);
      return;
    }
    state_->CompleteWrite(error == ErrorCode::kNone, now);
    for (AcknowledgeDone& done : in_current_write_) done(error, {});
    in_current_write_.clear();
  }
  Update([](SharePartition&, TimePoint) {});
}

void SharePartitionLeader::ReleaseAll(std::string_view member) {
  Update([member](SharePartition& state, TimePoint now) {
    state.ReleaseMember(member, now);
    state.Flush(now);
  });
}

void SharePartitionLeader::WriteDeadLetters(const ArchivingRange& range) {
  services_.dead_letters.Write(
      {.group = group_,
       .tp = partition_->tp,
       .topic_id = partition_->topic_id,
       .first = Offset(range.first),
       .last = Offset(range.last),
       .delivery_count = range.delivery_count,
       .cause = range.rejected ? DeadLetterCause::kRejected : DeadLetterCause::kDeliveryLimit},
      weak_from_this(), [weak = weak_from_this(), range] {
        const auto self = weak.lock();
        if (self == nullptr) return;
        self->Update([&range](SharePartition& state, TimePoint now) {
          state.CompleteDeadLetters(range.first, range.last, now);
        });
      });
}

// The alarm is never postponed: under load it rings once per lock duration, and is set again.
void SharePartitionLeader::SetAlarm(TimePoint time) {
  if (time >= alarm_time_) return;
  if (alarm_ == nullptr) {
    alarm_ = std::make_unique<LoopAlarm>(services_.loop, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->OnAlarm();
    });
  }
  alarm_time_ = time;
  alarm_->WakeAt(time);
}

void SharePartitionLeader::OnAlarm() {
  bool is_loading = false;
  {
    const MutexLock lock(mutex_);
    alarm_time_ = TimePoint::max();
    is_loading = state_ == nullptr && close_error_ == ErrorCode::kNone;
  }
  if (is_loading) {
    Load();
  } else {
    Update([](SharePartition& state, TimePoint now) { state.Tick(now); });
  }
}

void SharePartitionLeader::Park(const ShareWaiter& waiter) {
  const MutexLock lock(mutex_);
  waiters_.Add(waiter);
  const bool needs_check = state_ != nullptr && !MayAcquire() && !is_checking_;
  if (close_error_ != ErrorCode::kNone || needs_check) waiter.wake();
  WakeOrWatch();
}

void SharePartitionLeader::Unpark(const ShareWaiter& waiter) {
  const MutexLock lock(mutex_);
  waiters_.Remove(waiter);
  WakeOrWatch();
}

void SharePartitionLeader::WakeOrWatch() {
  if (!MayAcquire() || waiters_.empty()) return;
  const std::optional<std::int64_t> next = state_->NextFetchOffset();
  if (!next) return;
  engine::PartitionLog& log = *partition_->log;
  engine::LogOffsets offsets = log.offsets();
  while (watch_ == 0) {
    const Offset seen = offsets.high_watermark;
    // The log calls under its own mutex, which is taken here under ours.
    watch_ = log.WatchHighWatermark(seen, [weak = weak_from_this(), loop = services_.loop] {
      boost::asio::post(loop, [weak] {
        if (const auto self = weak.lock()) self->OnHighWatermark();
      });
    });
    if (watch_ != 0) break;
    offsets = log.offsets();
    if (offsets.high_watermark == seen) break;  // the log is closed
  }
  const bool is_in_log = miss_ == Miss::kNone && *next < ReadableEnd(offsets).value();
  if (is_in_log || miss_ == Miss::kReady) waiters_.WakeFirst();
}

void SharePartitionLeader::OnHighWatermark() {
  const MutexLock lock(mutex_);
  watch_ = 0;
  waiters_.NoteChange();
  WakeOrWatch();
}

}  // namespace gneiss::server
