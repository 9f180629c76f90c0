// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_map>

#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "server/admin/console/overview/group_view.h"

namespace gneiss::server::console {

// StallTracker remembers since when a group's next record has been the same, because OffsetFetch
// does not return commit times. It starts over when it is full. Threads: any.
class StallTracker {
 public:
  // Seconds since the first of the consecutive calls with this offset.
  double Observe(const std::string& group, const TopicPartition& tp, std::int64_t offset,
                 TimePoint now) EXCLUDES(mutex_);

  struct LagSample {
    TimePoint time;
    std::int64_t consumed = 0;  // the high watermark less the lag
    std::int64_t end = 0;
  };
  // Only samples after a new commit count, since the lag rises between any two commits. Observe
  // with the offset -1 ends a trend.
  LagTrend ObserveLag(const std::string& group, const TopicPartition& tp, const LagSample& sample)
      EXCLUDES(mutex_);

 private:
  static constexpr std::size_t kEntriesMax = 100'000;

  struct Entry {
    std::int64_t offset = -1;
    TimePoint since;
    bool has_trend = false;
    LagSample first{};
    LagSample peak{};
    LagSample last{};
  };
  Entry& EntryOf(const std::string& group, const TopicPartition& tp) REQUIRES(mutex_);

  Mutex mutex_;
  std::unordered_map<std::size_t, Entry> entries_ GUARDED_BY(mutex_);  // by a hash of the names
};

}  // namespace gneiss::server::console
