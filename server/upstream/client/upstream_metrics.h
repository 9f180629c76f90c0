// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"

namespace gneiss::server {

// UpstreamMetrics holds the per-topic metrics of the linked partitions that this broker leads.
// Threads: any.
class UpstreamMetrics {
 public:
  struct Topic {
    std::int64_t lag_records = 0;           // of the partitions whose lag is known
    bool is_lag_known = true;               // of all
    std::chrono::milliseconds lag_time{0};  // the largest of its partitions
    std::int64_t dropped_records = 0;
    std::int64_t doubtful_records = 0;
    std::map<std::string, std::int64_t> stopped_partitions{};  // by reason
  };

  // The lag in seconds counts from `behind_since`, and so grows without further calls. Without
  // `records`, and before the first call, the lag is unknown.
  void SetLag(const TopicPartition& tp, std::optional<std::int64_t> records,
              std::optional<TimePoint> behind_since) EXCLUDES(mutex_);
  // Totals of the partition, not increments.
  void SetDropped(const TopicPartition& tp, std::int64_t records) EXCLUDES(mutex_);
  void SetDoubtful(const TopicPartition& tp, std::int64_t records) EXCLUDES(mutex_);
  // `reason` is a label value in snake_case. `advice` says what happened and what to do; it is
  // logged unless a partition of the topic is already stopped for that reason.
  void SetStopped(const TopicPartition& tp, std::string_view reason, std::string_view advice)
      EXCLUDES(mutex_);
  void ClearStopped(const TopicPartition& tp) EXCLUDES(mutex_);
  // This broker no longer works on the partition.
  void Remove(const TopicPartition& tp) EXCLUDES(mutex_);
  // For a partition that is no longer linked. A new topic of the same name continues the count.
  void KeepDropped(const std::string& topic, std::int64_t records) EXCLUDES(mutex_);

  std::map<std::string, Topic> Topics(TimePoint now) const EXCLUDES(mutex_);

 private:
  struct PartitionValues {
    std::optional<std::int64_t> lag_records{};
    std::optional<TimePoint> behind_since{};
    std::int64_t dropped_records = 0;
    std::int64_t doubtful_records = 0;
    std::string stop_reason{};
  };

  mutable Mutex mutex_;
  std::map<std::string, std::map<PartitionId, PartitionValues>> topics_ GUARDED_BY(mutex_);
  std::map<std::string, std::int64_t> kept_dropped_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
