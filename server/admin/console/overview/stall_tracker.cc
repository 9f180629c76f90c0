// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/overview/stall_tracker.h"

#include <utility>

namespace gneiss::server::console {

StallTracker::Entry& StallTracker::EntryOf(const std::string& group, const TopicPartition& tp) {
  if (entries_.size() > kEntriesMax) entries_.clear();
  return entries_[std::hash<std::string>()(tp.ToString() + "/" + group)];
}

double StallTracker::Observe(const std::string& group, const TopicPartition& tp,
                             std::int64_t offset, TimePoint now) {
  const MutexLock lock(mutex_);
  Entry& entry = EntryOf(group, tp);
  if (std::exchange(entry.offset, offset) != offset || now < entry.since) entry.since = now;
  if (offset < 0) entry.has_trend = false;
  return std::chrono::duration<double>(now - entry.since).count();
}

LagTrend StallTracker::ObserveLag(const std::string& group, const TopicPartition& tp,
                                  const LagSample& sample) {
  constexpr std::chrono::seconds kPeakAgeMax{30};
  const auto lag = [](const LagSample& one) { return one.end - one.consumed; };
  const MutexLock lock(mutex_);
  Entry& entry = EntryOf(group, tp);
  const LagSample& last = entry.last;
  const bool is_first = !std::exchange(entry.has_trend, true) || sample.consumed < last.consumed;
  if (is_first || sample.consumed != last.consumed) {
    if (lag(sample) > lag(entry.peak)) entry.peak = sample;
    if (is_first || lag(sample) <= lag(entry.first) || sample.time > entry.peak.time + kPeakAgeMax)
      entry.first = entry.peak = sample;
    entry.last = sample;
  }
  return {.seconds = std::chrono::duration<double>(last.time - entry.first.time).count(),
          .produced = last.end - entry.first.end,
          .consumed = last.consumed - entry.first.consumed};
}

}  // namespace gneiss::server::console
