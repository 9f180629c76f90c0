// SPDX-License-Identifier: Apache-2.0
#include "server/delay/delay_partition.h"

#include <algorithm>
#include <utility>

#include "protocol/records/batch_builder.h"
#include "protocol/records/no_op_batch.h"
#include "server/base/burst_log.h"
#include "server/replica/replication/replica_set.h"

namespace gneiss::server {
namespace {

// Timers that come due one by one share a round, and with it two fsyncs.
constexpr std::chrono::milliseconds kDelayRoundPause{10};
constexpr TimestampMs kDelayBacklogMs = 50;
// A shorter wait is no problem.
constexpr std::chrono::seconds kDelayPatience{1};
// Timers that cannot be delivered get about a tenth of the time.
constexpr int kPausePerWastedTime = 10;
constexpr std::chrono::seconds kProbePauseMax{30};

using DelayReason = DelayProblem::Reason;

Result<records::ValidatedBatch> TombstoneBatch(std::span<const engine::KeyedRecord> keys,
                                               const TopicConfig& config, TimestampMs now) {
  SharedBytes bytes;
  if (keys.empty()) {
    bytes = SharedBytes::CopyOf(records::NoOpBatch(now).bytes());
  } else {
    records::BatchBuilder builder(
        {.timestamp_type = config.timestamp_type, .log_append_time = now});
    for (const engine::KeyedRecord& record : keys) builder.Add(record.key, std::nullopt, now);
    GNEISS_ASSIGN_OR_RETURN(std::string built, builder.Build());
    bytes = SharedBytes::Own(std::move(built));
  }
  GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(bytes.view()));
  return records::ValidatedBatch{
      header, records::StampedHeader(bytes.view()),
      bytes.Slice(records::kHeaderBytes, bytes.size() - records::kHeaderBytes)};
}

}  // namespace

void DelayPartition::WatchIndex(const engine::PartitionLog& log) {
  const engine::LogOffsets offsets = log.offsets();
  const Offset indexed = std::max(engine::IndexedEndOf(log).value_or(Offset(0)), offsets.log_start);
  const MutexLock lock(mutex_);
  if (indexed >= std::min(awaited_offset_, offsets.high_watermark)) {
    unindexed_.reset();
    awaited_offset_ = offsets.high_watermark;
    if (indexed >= awaited_offset_) return;
  }
  const TimePoint since = unindexed_ ? unindexed_->since : clock_.Now();
  if (indexed < offsets.last_stable) {
    unindexed_ = {{DelayReason::kKeyIndex, "the key index is behind the log, or is being rebuilt"},
                  since};
  } else {
    unindexed_ = {{DelayReason::kOpenTransaction, "a transaction that is open since offset " +
                                                      std::to_string(offsets.last_stable.value()) +
                                                      " holds back all later timers"},
                  since};
  }
}

bool DelayPartition::TryBegin(const Partition& partition) {
  WatchIndex(*partition.log);
  if (is_running_) return false;
  // Waiting producers poll for that room, and would have used it before the backoff ends.
  const bool has_got_room =
      waits_for_index_ && services_.index.HasRoom(*partition.log, kNoProducerId);
  if (clock_.Now() < next_round_ && !has_got_room) return false;
  waits_for_index_ = false;
  next_round_ = TimePoint::min();
  const bool skips = SkipsUnavailable();
  is_running_ = !finished_.empty() || (!unavailable_.empty() && !skips) ||
                services_.index.MayHaveDueTimers(*partition.log, clock_.SettledMs(), skips);
  return is_running_;
}

TimestampMs DelayPartition::OverdueMs() const {
  const TimestampMs oldest = oldest_due_;
  const TimestampMs due =
      oldest == kNoTimestamp ? 0 : std::max<TimestampMs>(clock_.WallMs() - oldest, 0);
  const MutexLock lock(mutex_);
  const auto waited = unindexed_ ? clock_.Now() - unindexed_->since : TimePoint::duration(0);
  if (waited < kDelayPatience) return due;
  return std::max<TimestampMs>(due, std::chrono::floor<std::chrono::milliseconds>(waited).count());
}

std::vector<DelayProblem> DelayPartition::Problems(std::int64_t postponed) const {
  std::vector<DelayProblem> problems;
  const auto add = [&problems](const DelayProblem& problem) {
    if (std::ranges::count(problems, problem.reason, &DelayProblem::reason) == 0)
      problems.push_back(problem);
  };
  const TimePoint patient_since = clock_.Now() - kDelayPatience;
  const MutexLock lock(mutex_);
  if (failure_) add(*failure_);
  if (skipping_) add(*skipping_);
  if (step_ && step_->since <= patient_since) add(step_->problem);
  if (unindexed_ && unindexed_->since <= patient_since) add(unindexed_->problem);
  if (postponed > 0) {
    add({DelayReason::kTargetRefuses,
         "timers that the target has refused: " + std::to_string(postponed) +
             (refusal_.empty() ? "" : "; the last at " + refusal_)});
  }
  return problems;
}

void DelayPartition::BeginStep(DelayProblem::Reason reason, const char* if_slow) {
  const MutexLock lock(mutex_);
  step_ = {{reason, if_slow}, clock_.Now()};
}

void DelayPartition::Run(const Partition& partition, Done done) {
  const Result<bool> needs_write = finished_.empty() ? DeliverDue(partition) : true;
  if (!needs_write) return End(partition, std::unexpected(needs_write.error()), std::move(done));
  if (!*needs_write && finished_.empty()) return End(partition, {}, std::move(done));
  if (const Status begun = AppendTombstones(partition, done); !begun)
    End(partition, begun, std::move(done));
}

Result<bool> DelayPartition::DeliverDue(const Partition& partition) {
  const engine::PartitionLog& log = *partition.log;
  const TimestampMs now = clock_.SettledMs();
  const TimePoint start = clock_.Now();
  BeginStep(DelayReason::kKeyIndex, "the key index is slow to read");
  const bool has_room = services_.index.HasRoom(log, kNoProducerId);
  const bool skips = SkipsUnavailable();
  const engine::TimerFilter filter =
      skips ? services_.target.FilterFor(partition, unavailable_) : nullptr;
  GNEISS_ASSIGN_OR_RETURN(engine::DueTimers due, services_.index.ReadDue(log, now, filter));
  const TimePoint::duration wasted = (clock_.Now() - start) * kPausePerWastedTime;
  if (skips) {
    next_probe_ =
        std::max(next_probe_, clock_.Now() + std::min<TimePoint::duration>(wasted, kProbePauseMax));
  } else {
    unavailable_.clear();
    oldest_skipped_ = INT64_MAX;
  }
  const TimestampMs oldest = std::min(due.oldest.value_or(INT64_MAX), oldest_skipped_);
  oldest_due_ = oldest == INT64_MAX ? kNoTimestamp : oldest;
  // Open transactions have their keys, and each scan steps over all.
  waits_for_transactions_ = due.oldest && due.timers.empty();
  if (waits_for_transactions_) next_round_ = clock_.Now() + kDelayRoundPause + wasted;
  if (due.timers.empty()) {
    NoteUnavailable(partition, {}, {});
    return false;
  }
  waits_for_index_ = !has_room;
  if (waits_for_index_) return Fail(Errc::kWouldBlock, "the key index is too far behind the log");
  BeginStep(DelayReason::kLogWrite, "");
  if (LacksReplicas(partition.replicas))
    return Fail(Errc::kWouldBlock, "too few replicas are in sync");
  bool has_unconfirmed = false;
  if (partition.replicas != nullptr) {
    if (confirmed_at_ > now) confirmed_at_ = kNoTimestamp;  // the clock was set back
    has_unconfirmed = std::erase_if(due.timers, [this](const engine::Timer& timer) {
                        return timer.time > confirmed_at_;
                      }) > 0;
    if (due.timers.empty()) return true;
  }
  if (now - due.timers.back().time < kDelayBacklogMs) next_round_ = clock_.Now() + kDelayRoundPause;
  GNEISS_RETURN_IF_ERROR(Deliver(partition, std::move(due.timers)));
  return has_unconfirmed;
}

Status DelayPartition::Deliver(const Partition& partition, std::vector<engine::Timer> timers) {
  const engine::PartitionLog& log = *partition.log;
  std::vector<std::string_view> keys;
  keys.reserve(timers.size());
  for (const engine::Timer& timer : timers) keys.emplace_back(timer.key);
  delivering_ = services_.index.MarkDelivering(log, keys);
  BeginStep(DelayReason::kTargetUnavailable, "the target does not respond");
  const TimePoint start = clock_.Now();
  Delivery delivery = services_.target.Deliver(partition, std::move(timers));
  for (engine::Timer& timer : delivery.delivered)
    finished_.push_back({std::move(timer.key), timer.offset});
  MarkFinished(log);
  delivered_ += delivery.delivered.size();
  refused_ += delivery.refused.size();
  NoteUnavailable(partition, delivery, clock_.Now() - start);
  if (!delivery.status && delivery.status.error().code == Errc::kNotFound)
    BeginStep(DelayReason::kTargetMissing, "");
  GNEISS_RETURN_IF_ERROR(delivery.status);
  if (delivery.refused.empty()) return {};
  BeginStep(DelayReason::kKeyIndex, "the key index is slow to write");
  return services_.index.Postpone(
      log, delivery.refused, [now = clock_.SettledMs()](const engine::Timer& timer) {
        constexpr int kDoublingsMax = 4;
        return now + (kRefusedDelayMs << std::min<int>(timer.refusals, kDoublingsMax));
      });
}

void DelayPartition::NoteUnavailable(const Partition& partition, const Delivery& delivery,
                                     TimePoint::duration took) {
  if (!delivery.unavailable.empty()) {
    const TimePoint::duration pause = std::max<TimePoint::duration>(
        unavailable_.empty() ? probe_backoff_.Next() : probe_backoff_.delay(),
        std::min<TimePoint::duration>(took * kPausePerWastedTime, kProbePauseMax));
    next_probe_ = std::max(next_probe_, clock_.Now() + pause);
    unavailable_.insert(delivery.unavailable.begin(), delivery.unavailable.end());
    oldest_skipped_ = std::min(oldest_skipped_, delivery.oldest_waiting);
  }
  std::optional<DelayProblem> problem;
  if (unavailable_.empty()) {
    probe_backoff_.Reset();
  } else {
    const auto& [first, why] = *unavailable_.begin();
    problem = {DelayReason::kTargetUnavailable,
               "partition " + std::to_string(first.value()) + " of the target: " + why};
  }
  if (!delivery.unavailable.empty() && probe_backoff_.is_at_max()) {
    LOG_EVERY_T(WARNING, 10) << "timers wait for their target partition=" << partition.tp
                             << " target=" << partition.config->events.delay_target.value_or("")
                             << ": " << problem.value().detail;
  }
  const MutexLock lock(mutex_);
  skipping_ = std::move(problem);
  if (!delivery.refusal.empty()) refusal_ = delivery.refusal;
}

void DelayPartition::MarkFinished(const engine::PartitionLog& log) {
  std::vector<std::string_view> keys;
  keys.reserve(finished_.size());
  for (const Finished& timer : finished_) keys.emplace_back(timer.key);
  delivering_ = services_.index.MarkDelivering(log, keys);
}

Status DelayPartition::AppendTombstones(const Partition& partition, Done& done) {
  BeginStep(DelayReason::kLogWrite, "the delay topic's replicas or disk do not commit a write");
  std::vector<engine::KeyedRecord> tombstones;
  tombstones.reserve(finished_.size());
  for (const Finished& timer : finished_) tombstones.push_back({timer.key, true, timer.offset});
  const TimestampMs now = clock_.WallMs();
  GNEISS_ASSIGN_OR_RETURN(auto batch, TombstoneBatch(tombstones, *partition.config, now));
  GNEISS_ASSIGN_OR_RETURN(const std::shared_ptr keys,
                          services_.index.Prepare(*partition.log, tombstones));
  // A conflict is reported before Append returns. Later the keys must not pin the tail.
  auto on_committed = [self = shared_from_this(), partition, now, weak = std::weak_ptr(keys),
                       then = std::move(done)](const Result<engine::AppendResult>& result) mutable {
    std::vector<Finished>& finished = self->finished_;
    Status status;
    if (result) {
      finished = std::vector<Finished>();
      self->confirmed_at_ = now;
    } else if (const auto checked = weak.lock();
               checked != nullptr && !checked->conflicts.empty()) {
      for (const engine::KeyConflict& conflict : checked->conflicts)
        finished[static_cast<std::size_t>(conflict.index)].offset = kNoOffset;
      std::erase_if(finished, [](const Finished& timer) { return timer.offset == kNoOffset; });
    } else {
      status = std::unexpected(result.error());
    }
    if (finished.empty()) self->delivering_.reset();
    self->End(partition, status, std::move(then));
  };
  partition.log->Append(
      std::move(batch),
      {.as = partition.leader_epoch, .acks = engine::Acks::kInSync, .keys = keys.get()},
      std::move(on_committed));
  return {};
}

void DelayPartition::End(const Partition& partition, const Status& status, Done done) {
  {
    const MutexLock lock(mutex_);
    failure_.reset();
    if (!status && step_) {
      failure_ = {step_->problem.reason, status.error().detail};
    } else if (waits_for_transactions_) {
      failure_ = {DelayReason::kOpenTransaction,
                  "open transactions have written the keys of due timers"};
    }
    step_.reset();
  }
  if (status) {
    backoff_.Reset();
    logged_error_.clear();
  } else {
    next_round_ = clock_.Now() + backoff_.Next();
    // A leader change or a topic creation is over before the backoff has grown.
    if (backoff_.is_at_max() && logged_error_ != status.error().detail) {
      logged_error_ = status.error().detail;
      LOG_BURST(WARNING, "cannot deliver timers, retrying")
          << " partition=" << partition.tp
          << " target=" << partition.config->events.delay_target.value_or("") << ": "
          << logged_error_;
    }
  }
  is_running_ = false;
  done();
}

}  // namespace gneiss::server
