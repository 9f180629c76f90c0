// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>

#include "engine/api/partition_log.h"

namespace gneiss::engine {

// One batch without records for [from, end), or for its first 2^31 offsets.
ReadView ViewOfLost(Offset from, Offset end, LeaderEpoch epoch);

// RemoteLog serves the part of a partition that is only in tiered storage. No call blocks.
// Errors: kRemotePending while something is being downloaded, and kStorage. Threads: any.
class RemoteLog {
 public:
  virtual ~RemoteLog() = default;

  // As in PartitionLog.
  virtual Result<ReadView> Read(Offset from, const ReadLimits& limits) = 0;
  virtual bool Watch(Offset from, const std::function<void()>& wake) = 0;

  // Of the records in [from, to) with a timestamp of at least `target`: the first, or the first
  // with the greatest timestamp.
  struct TimeQuery {
    Offset from{0};
    Offset to;
    TimestampMs target = 0;
    bool wants_greatest = false;
  };
  virtual Result<std::optional<TimestampOffset>> Find(const TimeQuery& query) = 0;

  // From the manifest alone.
  virtual std::optional<TimestampMs> TimestampNear(Offset offset) = 0;
  virtual std::optional<std::uint64_t> StoredBytes() = 0;

  // The log has a TierNeed.
  virtual void WakeTask() = 0;
};

}  // namespace gneiss::engine
