// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <utility>
#include <vector>

#include "engine/api/partition_log.h"
#include "engine/format/format.h"

namespace gneiss::engine {

// ArrivalTimes bounds from above when the records of a log have arrived, so that one with an old
// timestamp does not expire early. Records that arrive at about their timestamps share one run, and
// so age by their timestamps. Other runs are merged once there are too many, which makes their
// records expire later. Threads: one at a time.
class ArrivalTimes {
 public:
  ArrivalTimes() = default;
  explicit ArrivalTimes(std::vector<format::ArrivalRun> runs) : runs_(std::move(runs)) {}

  const std::vector<format::ArrivalRun>& runs() const { return runs_; }
  Offset end() const { return runs_.empty() ? Offset(0) : runs_.back().end; }

  // The records from end() to `end`.
  void Add(Offset end, Arrival arrival, TimestampMs now);
  void TruncateFrom(Offset end);
  void ForgetBelow(Offset log_start);

  // Of the records in [begin, end).
  Arrival Of(Offset begin, Offset end) const;
  // From when they age together, if `newest` is their greatest timestamp. `stored_at` is when their
  // file was written, which stands in for an unknown arrival.
  TimestampMs AgeFrom(Offset begin, Offset end, TimestampMs newest,
                      TimestampMs stored_at = kNoTimestamp) const;

 private:
  void MergeWithNext(std::size_t index);

  std::vector<format::ArrivalRun> runs_;
};

}  // namespace gneiss::engine
