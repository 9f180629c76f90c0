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

bool DelayPartition::TryBegin(const Partition& partition) {
  if (is_running_) return false;
  // Waiting producers poll for that room, and would have used it before the backoff ends.
  const bool has_got_room =
      waits_for_index_ && services_.index.HasRoom(*partition.log, kNoProducerId);
  if (clock_.Now() < next_round_ && !has_got_room) return false;
  waits_for_index_ = false;
  next_round_ = TimePoint::min();
  is_running_ =
      !finished_.empty() || services_.index.MayHaveDueTimers(*partition.log, clock_.WallMs());
  return is_running_;
}

TimestampMs DelayPartition::OverdueMs() const {
  const TimestampMs oldest = oldest_due_;
  return oldest == kNoTimestamp ? 0 : std::max<TimestampMs>(clock_.WallMs() - oldest, 0);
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
  const TimestampMs now = clock_.WallMs();
  const TimePoint start = clock_.Now();
  const bool has_room = services_.index.HasRoom(log, kNoProducerId);
  GNEISS_ASSIGN_OR_RETURN(engine::DueTimers due, services_.index.ReadDue(log, now));
  oldest_due_ = due.oldest.value_or(kNoTimestamp);
  if (!due.oldest) return false;
  if (due.timers.empty()) {  // open transactions have their keys, and each scan steps over all
    constexpr int kPausePerScanTime = 10;
    next_round_ = clock_.Now() + kDelayRoundPause + (clock_.Now() - start) * kPausePerScanTime;
    return false;
  }
  if (LacksReplicas(partition.replicas))
    return Fail(Errc::kWouldBlock, "too few replicas are in sync");
  waits_for_index_ = !has_room;
  if (waits_for_index_) return Fail(Errc::kWouldBlock, "the key index is too far behind the log");
  if (partition.replicas != nullptr) {
    if (confirmed_at_ > now) confirmed_at_ = kNoTimestamp;  // the clock was set back
    std::erase_if(due.timers,
                  [this](const engine::Timer& timer) { return timer.time > confirmed_at_; });
    if (due.timers.empty()) return true;
  }
  if (now - due.timers.back().time < kDelayBacklogMs) next_round_ = clock_.Now() + kDelayRoundPause;
  Delivery delivery = services_.target.Deliver(partition, std::move(due.timers));
  for (engine::Timer& timer : delivery.delivered)
    finished_.push_back({std::move(timer.key), timer.offset});
  delivered_ += delivery.delivered.size();
  refused_ += delivery.refused.size();
  if (!delivery.refused.empty())
    GNEISS_RETURN_IF_ERROR(
        services_.index.Postpone(log, delivery.refused, clock_.WallMs() + kRefusedDelayMs));
  if (finished_.empty()) GNEISS_RETURN_IF_ERROR(delivery.status);  // progress needs no backoff
  return false;
}

Status DelayPartition::AppendTombstones(const Partition& partition, Done& done) {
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
    self->End(partition, status, std::move(then));
  };
  partition.log->Append(
      std::move(batch),
      {.as = partition.leader_epoch, .acks = engine::Acks::kInSync, .keys = keys.get()},
      std::move(on_committed));
  return {};
}

void DelayPartition::End(const Partition& partition, const Status& status, Done done) {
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
