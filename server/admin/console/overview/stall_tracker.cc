// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/overview/stall_tracker.h"

namespace gneiss::server::console {

double StallTracker::Observe(const std::string& group, const TopicPartition& tp,
                             std::int64_t offset, TimePoint now) {
  const std::size_t key = std::hash<std::string>()(tp.ToString() + "/" + group);
  const MutexLock lock(mutex_);
  if (entries_.size() > kEntriesMax) entries_.clear();
  Entry& entry = entries_.try_emplace(key, Entry{offset, now}).first->second;
  if (entry.offset != offset || now < entry.since) entry = {offset, now};
  return std::chrono::duration<double>(now - entry.since).count();
}

}  // namespace gneiss::server::console
