// SPDX-License-Identifier: Apache-2.0
#include "server/net/write_backlogs.h"

#include <algorithm>
#include <utility>

namespace gneiss::server {

WaitList::Wait::Wait(WaitList& list, const Clock& clock) : list_(list), clock_(clock) {
  const MutexLock lock(list.mutex_);
  place_ = list.began_.insert(list.began_.end(), clock.Now());
  list.oldest_ = list.began_.front();
}

WaitList::Wait::~Wait() {
  const MutexLock lock(list_.mutex_);
  ++list_.ended_;
  list_.waited_ns_ += static_cast<std::uint64_t>((clock_.Now() - *place_).count());
  list_.began_.erase(place_);
  list_.oldest_ = list_.began_.empty() ? TimePoint::max() : list_.began_.front();
}

TimePoint::duration WaitList::OldestWait(TimePoint now) const {
  return now - std::min(now, oldest_.load());
}

QueueStats WaitList::Stats(std::string name, TimePoint now) const {
  const MutexLock lock(mutex_);
  return {.name = std::move(name),
          .waiting = began_.size(),
          .oldest_wait_ns = static_cast<std::uint64_t>(OldestWait(now).count()),
          .started = ended_,
          .wait_ns = waited_ns_};
}

WriteBacklogs::Entry::Entry(WriteBacklogs& all, int log_dir, std::size_t bytes)
    : backlog_(all.At(log_dir).bytes), bytes_(bytes), wait_(all.At(log_dir).requests, all.clock_) {
  backlog_ += bytes;
}

int WriteBacklogs::Expect(LogDirs last, bool is_pipelined) const {
  if (count() == 1) return 0;
  int slowest = kUnknown;
  for (int dir = 0; dir < count(); ++dir) {
    // The partitions of a hung directory fail over, and its clients go on with the others.
    if ((last & BitOf(dir)) == 0 || (!is_pipelined && AgeOf(dir) >= kHung)) continue;
    if (slowest == kUnknown || AgeOf(dir) > AgeOf(slowest)) slowest = dir;
  }
  return slowest;
}

bool WriteBacklogs::HasShare(int log_dir, bool is_pipelined, std::size_t limit) const {
  if (log_dir == kUnknown) return false;
  std::size_t others = 0;  // not their sum: a request may count for several
  for (int other = 0; other < count(); ++other) {
    if (other != log_dir && AgeOf(other) < kStalled)
      others = std::max(others, At(other).bytes.load());
  }
  return At(log_dir).bytes > (limit - std::min(limit, others)) / 4 * (is_pipelined ? 2 : 3);
}

std::size_t WriteBacklogs::StalledBytes(int expected) const {
  std::size_t bytes = 0;
  for (int dir = 0; dir < count(); ++dir) {
    if (dir != expected && AgeOf(dir) >= kStalled) bytes += At(dir).bytes;
  }
  return bytes;
}

// With one directory every Produce is expected there, and waits instead.
bool WriteBacklogs::IsOverfull(int log_dir, std::size_t limit) const {
  return count() > 1 && At(log_dir).bytes > limit && AgeOf(log_dir) >= kStalled;
}

QueueStats WriteBacklogs::StatsOf(int log_dir) const {
  QueueStats stats = At(log_dir).connections.Stats("write", clock_.Now());
  const QueueStats requests = At(log_dir).requests.Stats("", clock_.Now());
  stats.running = requests.waiting;
  stats.stall_ns = requests.oldest_wait_ns;
  return stats;
}

}  // namespace gneiss::server
