// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <string>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "server/base/queue_stats.h"

namespace gneiss::server {

// The start times of waits that end in any order. Threads: any.
class WaitList {
 public:
  class Wait {
   public:
    Wait(WaitList& list, const Clock& clock);
    ~Wait();
    Wait(const Wait&) = delete;
    Wait& operator=(const Wait&) = delete;

   private:
    WaitList& list_;
    const Clock& clock_;
    std::list<TimePoint>::iterator place_;
  };

  TimePoint::duration OldestWait(TimePoint now) const;
  QueueStats Stats(std::string name, TimePoint now) const EXCLUDES(mutex_);

 private:
  mutable Mutex mutex_;
  std::list<TimePoint> began_ GUARDED_BY(mutex_);
  std::atomic<TimePoint> oldest_ = TimePoint::max();
  std::uint64_t ended_ GUARDED_BY(mutex_) = 0, waited_ns_ GUARDED_BY(mutex_) = 0;
};

// WriteBacklogs shares the request memory among the log directories. A Produce counts for each of
// its directories until it is written there. The directory of a request is unknown until it is
// read, so a connection is expected to write where it did last, and is not read while that one has
// its share. `limit` is always that of the request memory. Threads: any.
class WriteBacklogs {
 public:
  static constexpr int kUnknown = -1;
  // By the age of a directory's oldest request.
  static constexpr std::chrono::seconds kStalled{2}, kHung{10};
  using LogDirs = std::uint64_t;
  static LogDirs BitOf(int log_dir) { return LogDirs{1} << (log_dir % 64); }

  // A request that waits for its directory.
  class Entry {
   public:
    Entry(WriteBacklogs& all, int log_dir, std::size_t bytes);
    ~Entry() { backlog_ -= bytes_; }
    Entry(const Entry&) = delete;
    Entry& operator=(const Entry&) = delete;

   private:
    std::atomic<std::size_t>& backlog_;
    const std::size_t bytes_;
    const WaitList::Wait wait_;
  };

  WriteBacklogs(std::size_t log_dirs, const Clock& clock) : clock_(clock), dirs_(log_dirs) {}

  // Where the next Produce of a connection is taken to go. `is_pipelined`: its last is not written.
  int Expect(LogDirs last, bool is_pipelined) const;
  // A directory gets three quarters of what the fullest other one leaves, and half for pipelined
  // requests.
  bool HasShare(int log_dir, bool is_pipelined, std::size_t limit) const;
  // What the stalled directories other than `expected` hold. Requests do not wait for that.
  std::size_t StalledBytes(int expected) const;
  // Whether it has to refuse a request, because it is stalled with all of `limit`.
  bool IsOverfull(int log_dir, std::size_t limit) const;

  int count() const { return static_cast<int>(dirs_.size()); }
  TimePoint::duration AgeOf(int log_dir) const {
    return At(log_dir).requests.OldestWait(clock_.Now());
  }
  WaitList& waiting(int log_dir) { return At(log_dir).connections; }
  QueueStats StatsOf(int log_dir) const;

 private:
  struct Dir {
    std::atomic<std::size_t> bytes = 0;
    WaitList requests, connections;
  };

  Dir& At(int log_dir) const { return dirs_[static_cast<std::size_t>(log_dir)]; }

  const Clock& clock_;
  mutable std::vector<Dir> dirs_;
};

}  // namespace gneiss::server
