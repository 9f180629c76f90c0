// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/follower_state.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "engine/api/log_gaps.h"
#include "engine/api/replica_health.h"
#include "server/replica/replication/fetched_batches.h"

namespace gneiss::server {

using protocol::ErrorCode;

namespace {

// The first pause is 1/128 of the longest: after an election the new leader often hears of it some
// milliseconds later than we do, and its producers wait for us.
constexpr int kDoublings = 7;
// Writes that are under way take no longer, as a rule.
constexpr std::chrono::milliseconds kSettlingTime{1};

std::string Numeral(Offset offset) { return std::to_string(offset.value()); }

}  // namespace

std::size_t LeaderAnswer::bytes() const {
  std::size_t bytes = records.size();
  for (const engine::ShippedBatch& batch : shipped) bytes += batch.bytes.size();
  return bytes;
}

void StartLogWork(LogWork work, engine::PartitionLog& log, LeaderEpoch epoch,
                  engine::PartitionLog::FetchedDone done) {
  // A diverged log must not take the leader's high watermark for its own records.
  CHECK(!work.replicated_to || work.kind == LogWork::Kind::kNone ||
        work.kind == LogWork::Kind::kAppend);
  if (work.replicated_to) log.ReplicatedTo(epoch, *work.replicated_to);
  switch (work.kind) {
    case LogWork::Kind::kNone:
      return;
    case LogWork::Kind::kAppend:
      if (work.arrival) log.ExpectArrival(epoch, work.to, *work.arrival);
      return log.AppendFetched(epoch, std::move(work.batches), std::move(done));
    case LogWork::Kind::kTruncate:
      return log.Truncate(epoch, work.to, std::move(done));
    case LogWork::Kind::kRestart:
      return log.TruncateFullyAndStartAt(epoch, work.to, std::move(done));
  }
}

void FollowerState::AwaitEarlierWrites(const engine::PartitionLog& log, TimePoint now) {
  if (phase_ != Phase::kFetching || !log.offsets().has_earlier_writes) return;
  write_pause_ = std::max(kSettlingTime, std::min(2 * write_pause_, pause_max_));
  phase_ = Phase::kPausing;
  pause_end_ = now + write_pause_;
}

FollowerState::Position FollowerState::Next(const engine::PartitionLog& log) {
  const engine::LogOffsets own = log.offsets();
  return {.offset = own.log_end,
          .last_epoch = EpochBefore(log, own.log_end),
          // See LeaderState::Position.
          .log_start = log.health().has_hole ? own.log_end + 1 : own.log_start,
          .high_watermark = own.high_watermark};
}

LogWork FollowerState::Answered(const LeaderAnswer& answer, const engine::PartitionLog& log,
                                TimePoint now) {
  needs_response_ = false;
  if (answer.error != ErrorCode::kNone) return Refused(answer.error, now);
  if (answer.diverging) return TruncateToDivergingEpoch(*answer.diverging, log, now);
  leader_log_start_ = std::max(leader_log_start_, answer.log_start);
  const engine::LogOffsets own = log.offsets();
  // The leader has forgotten the epochs of its deleted records, so it has compared nothing. An
  // uncommitted tail may have diverged, and with it the state of producers and transactions.
  if (answer.log_start == own.log_end && own.high_watermark < own.log_end &&
      EpochBefore(log, own.log_end) != epoch_) {
    phase_ = Phase::kWriting;
    needs_response_ = true;
    return {.kind = LogWork::Kind::kRestart, .to = own.log_end};
  }
  LogWork work;
  if (answer.bytes() > 0) {
    work = Append(answer, log, own, now);
  } else if (answer.high_watermark <= own.log_end && log.health().has_hole) {
    phase_ = Phase::kLookingForEnds;  // the response may also be empty because of a limit
    needs_response_ = true;
  }
  // The leader has compared the epochs, so all up to the offset that was asked for is what it has
  // itself; and what comes behind is its own.
  if (work.problem.empty() && answer.high_watermark >= Offset(0)) {
    work.replicated_to = answer.high_watermark;
  }
  if (phase_ == Phase::kFetching) failures_ = 0;
  return work;
}

void FollowerState::AskedTooEarly(TimePoint now) {
  phase_ = Phase::kPausing;
  pause_end_ = now + kSettlingTime;
}

LogWork FollowerState::Refused(ErrorCode error, TimePoint now) {
  switch (error) {
    case ErrorCode::kFencedLeaderEpoch:
      phase_ = Phase::kFenced;
      return {};
    case ErrorCode::kOffsetOutOfRange:
      phase_ = Phase::kLookingForEnds;
      return {};
    case ErrorCode::kOffsetMovedToTieredStorage:
      return Pause({}, now);  // while the log adopts the tier
    default:
      return Pause("the leader returned " + std::string(ToString(error)), now);
  }
}

LogWork FollowerState::Append(const LeaderAnswer& answer, const engine::PartitionLog& log,
                              const engine::LogOffsets& own, TimePoint now) {
  const LogTail tail{.log_end = own.log_end,
                     .last_epoch = EpochBefore(log, own.log_end),
                     .empty = own.log_start == own.log_end};
  Result<std::vector<SharedBytes>> batches =
      answer.shipped.empty()
          ? CheckFetchedBatches(answer.records, tail, epoch_)
          : CheckShippedBatches(answer.shipped, answer.has_gaps ? Gaps::kSome : Gaps::kNone, tail,
                                epoch_);
  if (!batches) return RefuseRecords(batches.error().detail, now);
  if (batches->empty()) return RefuseRecords("no complete batch", now);
  phase_ = Phase::kWriting;
  LogWork work{.kind = LogWork::Kind::kAppend, .batches = std::move(*batches)};
  if (answer.arrival && !answer.shipped.empty()) {
    work.to = answer.shipped.back().last_offset + 1;
    work.arrival = answer.arrival;
  }
  return work;
}

LogWork FollowerState::TruncateToDivergingEpoch(const engine::EpochEnd& leader,
                                                const engine::PartitionLog& log, TimePoint now) {
  const engine::LogOffsets own = log.offsets();
  Offset to = std::min(leader.end_offset, own.log_end);
  // Without this the rest of a later epoch of ours could stay, which the leader does not have.
  const engine::EpochEnd ours = log.EndOffsetForEpoch(leader.leader_epoch);
  if (ours.end_offset != kNoOffset) to = std::min(to, ours.end_offset);
  if (to < Offset(0) || to == own.log_end) {
    return Pause("the logs diverge at " + Numeral(leader.end_offset) + ", but this one ends at " +
                     Numeral(own.log_end),
                 now);
  }
  return Cut(to, own);
}

LogWork FollowerState::Cut(Offset to, const engine::LogOffsets& own) {
  CHECK_GE(to, Offset(0));
  CHECK_LT(to, own.log_end);
  phase_ = Phase::kWriting;
  const bool nothing_stays = to < own.log_start;
  return {.kind = nothing_stays ? LogWork::Kind::kRestart : LogWork::Kind::kTruncate, .to = to};
}

LogWork FollowerState::OnLeaderOffsets(Offset log_start, Offset log_end,
                                       const engine::PartitionLog& log, TimePoint now) {
  const engine::LogOffsets own = log.offsets();
  if (log_start < Offset(0) || log_end < log_start) {
    return Pause("the leader reports offsets " + Numeral(log_start) + " to " + Numeral(log_end),
                 now);
  }
  if (own.log_end > log_end) return Cut(log_end, own);
  if (own.log_end < log_start) {
    phase_ = Phase::kWriting;
    return {.kind = LogWork::Kind::kRestart, .to = log_start};
  }
  if (log.health().has_hole) {
    if (own.log_end < log_end) return Pause({}, now);  // until the leader sends what is missing
    phase_ = Phase::kWriting;
    return {.kind = LogWork::Kind::kAppend};
  }
  return Pause("the leader has offsets " + Numeral(log_start) + " to " + Numeral(log_end) +
                   " but rejects a fetch at " + Numeral(own.log_end),
               now);
}

void FollowerState::EndsRefused(ErrorCode error, TimePoint now) {
  const bool known = error == ErrorCode::kOffsetOutOfRange;  // ends are not out of range
  Refused(known ? ErrorCode::kUnknownServerError : error, now);
}

void FollowerState::OnWriteDone(const Status& status, TimePoint now) {
  if (status.has_value()) {
    phase_ = Phase::kFetching;
    failures_ = 0;
  } else if (status.error().code == Errc::kNotLeader) {
    phase_ = Phase::kFenced;  // the log has heard of a new epoch before us
  } else {
    Pause(status.error().detail, now);
  }
}

LogWork FollowerState::RefuseRecords(const std::string& problem, TimePoint now) {
  LogWork work = Pause("refused: " + problem, now);
  work.refused = true;
  return work;
}

LogWork FollowerState::Pause(std::string problem, TimePoint now) {
  phase_ = Phase::kPausing;
  pause_end_ = now + pause_max_ / (1 << std::max(0, kDoublings - failures_));
  ++failures_;
  return {.problem = std::move(problem)};
}

std::optional<Offset> FollowerState::NewLogStart(const engine::PartitionLog& log) const {
  const engine::LogOffsets own = log.offsets();
  const Offset start = std::min(leader_log_start_, own.high_watermark);
  if (start <= own.log_start) return std::nullopt;
  return start;
}

}  // namespace gneiss::server
