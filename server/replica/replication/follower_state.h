// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/api/partition_log.h"
#include "engine/api/shipped_batches.h"
#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/error_codes.h"

namespace gneiss::server {

// What a leader has answered for one partition.
struct LeaderAnswer {
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  Offset high_watermark = kNoOffset;
  Offset log_start = kNoOffset;
  // Set when the logs have parted: the end, at the leader, of the last epoch that both may have.
  std::optional<engine::EpochEnd> diverging = std::nullopt;
  SharedBytes records = {};                        // by Fetch, or
  std::vector<engine::ShippedBatch> shipped = {};  // by FetchWriteBatches
  bool has_gaps = false;                           // between what is shipped, as the leader says
  std::optional<engine::Arrival> arrival = std::nullopt;  // of what is shipped

  std::size_t bytes() const;  // of the records
};

// What the log of a follower is to do next. None of it takes effect unless the log still follows in
// the epoch of the state that has said so.
struct LogWork {
  enum class Kind : std::uint8_t { kNone, kAppend, kTruncate, kRestart };
  Kind kind = Kind::kNone;
  std::vector<SharedBytes> batches = {};  // kAppend; none: it only truncates at the hole
  Offset to = kNoOffset;                  // kTruncate, kRestart, and the end for `arrival`
  std::optional<engine::Arrival> arrival = std::nullopt;
  std::optional<Offset> replicated_to = std::nullopt;  // the leader's high watermark; told first
  std::string problem = {};                            // for the log of the broker; empty: none
  bool refused = false;                                // the records were damaged, or others
};

// Hands the work to a log that follows in `epoch`. `done` runs once, unless its kind is kNone.
void StartLogWork(LogWork work, engine::PartitionLog& log, LeaderEpoch epoch,
                  engine::PartitionLog::FetchedDone done);

// FollowerState is one partition that follows a leader, for one leader epoch: what it asks, and
// what the answers mean for its log. The log is cut where its epochs part from the leader's, never
// at the watermark (KIP-101, KIP-279, KIP-595), and more is asked for when a write has returned.
// Pure: no clock, no I/O; `log` is only asked for what it knows. Threads: one at a time.
class FollowerState {
 public:
  enum class Phase : std::uint8_t {
    kFetching,        // Next() is asked
    kWriting,         // until OnWriteDone()
    kLookingForEnds,  // wants to know where the leader's log starts and ends: OnLeaderOffsets()
    kPausing,         // until pause_end()
    kFenced,          // the leader is in a later epoch: only new metadata help
  };

  // A partition that fails is asked for again after a pause that doubles up to `pause_max`.
  FollowerState(LeaderEpoch epoch, std::chrono::milliseconds pause_max)
      : epoch_(epoch), pause_max_(pause_max) {}

  LeaderEpoch epoch() const { return epoch_; }
  Phase phase() const { return phase_; }
  TimePoint pause_end() const { return pause_end_; }
  // After a pause it needs the last response again, which a fetch session would not repeat.
  bool needs_response() const { return needs_response_; }

  struct Position {
    Offset offset;
    LeaderEpoch last_epoch = kNoLeaderEpoch;  // of the record before it
    Offset log_start;
    Offset high_watermark;
  };
  // Before each request. Pauses while the log has writes of an earlier epoch: the leader would
  // compare, and count as replicated, a log that is about to change.
  void AwaitEarlierWrites(const engine::PartitionLog& log, TimePoint now);
  // What the next request names.
  static Position Next(const engine::PartitionLog& log);

  // The leader's answer to a request for Next(), between which and now the log has not changed.
  LogWork Answered(const LeaderAnswer& answer, const engine::PartitionLog& log, TimePoint now);
  // The log has changed since that request.
  void AskedTooEarly(TimePoint now);
  // Where the leader's log starts and ends, or why it does not say.
  LogWork OnLeaderOffsets(Offset log_start, Offset log_end, const engine::PartitionLog& log,
                          TimePoint now);
  void EndsRefused(protocol::ErrorCode error, TimePoint now);
  // The last LogWork with a kind is done, or has failed.
  void OnWriteDone(const Status& status, TimePoint now);
  void EndPause() { phase_ = Phase::kFetching; }

  // The leader's log start as far as this log may take it over: never above its own watermark, so
  // that nothing goes that the next leader may still need. Nothing: it has it already.
  std::optional<Offset> NewLogStart(const engine::PartitionLog& log) const;

 private:
  LogWork Refused(protocol::ErrorCode error, TimePoint now);
  LogWork Append(const LeaderAnswer& answer, const engine::PartitionLog& log,
                 const engine::LogOffsets& own, TimePoint now);
  LogWork TruncateToDivergingEpoch(const engine::EpochEnd& leader, const engine::PartitionLog& log,
                                   TimePoint now);
  LogWork Cut(Offset to, const engine::LogOffsets& own);
  LogWork RefuseRecords(const std::string& problem, TimePoint now);
  LogWork Pause(std::string problem, TimePoint now);

  const LeaderEpoch epoch_;
  const std::chrono::milliseconds pause_max_;
  Phase phase_ = Phase::kFetching;
  TimePoint pause_end_;
  bool needs_response_ = false;
  int failures_ = 0;                          // one after the other
  std::chrono::milliseconds write_pause_{0};  // the last one of AwaitEarlierWrites
  Offset leader_log_start_ = kNoOffset;
};

}  // namespace gneiss::server
