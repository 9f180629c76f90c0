// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/client/upstream_metrics.h"

#include <algorithm>

#include <glog/logging.h>

#include "protocol/base/utf8.h"

namespace gneiss::server {

void UpstreamMetrics::SetLag(const TopicPartition& tp, std::optional<std::int64_t> records,
                             std::optional<TimePoint> behind_since) {
  constexpr std::int64_t kLagMax = std::int64_t{1} << 42;  // so that a topic's sum cannot overflow
  const MutexLock lock(mutex_);
  PartitionValues& values = topics_[tp.topic][tp.partition];
  values.lag_records = records;
  if (records) values.lag_records = std::clamp<std::int64_t>(*records, 0, kLagMax);
  values.behind_since = behind_since;
}

void UpstreamMetrics::SetDropped(const TopicPartition& tp, std::int64_t records) {
  const MutexLock lock(mutex_);
  topics_[tp.topic][tp.partition].dropped_records = records;
}

void UpstreamMetrics::SetDoubtful(const TopicPartition& tp, std::int64_t records) {
  const MutexLock lock(mutex_);
  topics_[tp.topic][tp.partition].doubtful_records = records;
}

void UpstreamMetrics::SetStopped(const TopicPartition& tp, std::string_view reason,
                                 std::string_view advice) {
  {
    const MutexLock lock(mutex_);
    auto& partitions = topics_[tp.topic];
    const bool is_logged = std::ranges::any_of(
        partitions, [reason](const auto& entry) { return entry.second.stop_reason == reason; });
    partitions[tp.partition].stop_reason = reason;
    if (is_logged) return;
  }
  LOG(WARNING) << "upstream: stopped partition=" << tp << " reason=" << reason << ": "
               << PrintableText(advice);
}

void UpstreamMetrics::ClearStopped(const TopicPartition& tp) {
  const MutexLock lock(mutex_);
  topics_[tp.topic][tp.partition].stop_reason.clear();
}

void UpstreamMetrics::Remove(const TopicPartition& tp) {
  const MutexLock lock(mutex_);
  const auto topic = topics_.find(tp.topic);
  if (topic == topics_.end()) return;
  topic->second.erase(tp.partition);
  if (topic->second.empty()) topics_.erase(topic);
}

void UpstreamMetrics::KeepDropped(const std::string& topic, std::int64_t records) {
  constexpr std::size_t kKeptTopicsMax = 10'000;
  const MutexLock lock(mutex_);
  if (kept_dropped_.size() >= kKeptTopicsMax) kept_dropped_.erase(kept_dropped_.begin());
  kept_dropped_[topic] += records;
}

std::map<std::string, UpstreamMetrics::Topic> UpstreamMetrics::Topics(TimePoint now) const {
  std::map<std::string, Topic> sums;
  const MutexLock lock(mutex_);
  for (const auto& [name, partitions] : topics_) {
    Topic& sum = sums[name];
    for (const auto& [id, values] : partitions) {
      const auto behind = now - values.behind_since.value_or(now);
      sum.lag_time = std::max(sum.lag_time, std::chrono::floor<std::chrono::milliseconds>(behind));
      sum.lag_records += values.lag_records.value_or(0);
      sum.is_lag_known = sum.is_lag_known && values.lag_records;
      sum.dropped_records += values.dropped_records;
      sum.doubtful_records += values.doubtful_records;
      if (!values.stop_reason.empty()) ++sum.stopped_partitions[values.stop_reason];
    }
  }
  for (const auto& [name, records] : kept_dropped_) sums[name].dropped_records += records;
  return sums;
}

}  // namespace gneiss::server
