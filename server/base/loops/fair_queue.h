// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/clock.h"
#include "server/base/loops/client_presence.h"
#include "server/base/queue_stats.h"

namespace gneiss::server {

// For whom a job is.
struct Claim {
  std::string lane{};  // names a client, a listener or a task, also in the log
  std::shared_ptr<const ClientPresence> client{};  // null: the job is never dropped
  bool is_continuation = false;                    // precedes the lane's new jobs
};

// FairQueue decides which job runs next (start-time fair queuing). Lanes get equal time, so one
// with little to do passes a crowd. Jobs of clients that have left are dropped.
// Threads: one at a time.
class FairQueue {
 public:
  struct Options {
    std::string name;
    std::string owner{};
    // A lane whose oldest job has waited kOverloadWait serves its newest: the clients of the older
    // ones are about to give up.
    bool serves_newest_in_overload = false;
    // Beyond it the longest lane loses its oldest jobs, as far as they may be dropped.
    std::size_t waiting_max = 16'384;
  };
  static constexpr std::chrono::milliseconds kOverloadWait{250}, kSweepInterval{250};

  struct Job {
    Claim claim;
    std::move_only_function<void(bool is_dropped)> run;  // must not throw
    TimePoint queued_at{};
  };
  // The caller calls Report once it holds no lock.
  struct Dropped {
    std::list<Job> jobs;
    void Report();
  };

  explicit FairQueue(Options options) : options_(std::move(options)) {}

  void Push(Job job, TimePoint now, Dropped& dropped);
  std::optional<Job> Pop(TimePoint now, Dropped& dropped);
  // Once for each job that Pop has returned.
  void Finish(const std::string& name, TimePoint::duration took);

  std::size_t waiting() const { return waiting_; }
  std::size_t running() const { return running_; }
  QueueStats Stats(TimePoint now) const;

 private:
  using Rank = std::pair<TimePoint::duration, std::uint64_t>;  // time used, then arrival
  struct Lane {
    std::list<Job> continuations, fresh;
    TimePoint::duration used{};
    std::size_t running = 0;
    std::optional<Rank> rank;  // in ready_

    std::size_t size() const { return continuations.size() + fresh.size(); }
  };
  using Lanes = std::map<std::string, Lane>;

  void Rerank(Lane& lane);
  void Drop(std::list<Job>& jobs, std::list<Job>::iterator job, Dropped& dropped);
  void SweepIfDue(TimePoint now, Dropped& dropped);
  Lanes::iterator Longest();

  const Options options_;
  Lanes lanes_;
  std::map<Rank, Lane*> ready_;
  TimePoint::duration virtual_time_{};
  std::uint64_t arrivals_ = 0;
  std::size_t waiting_ = 0, running_ = 0;
  std::uint64_t started_ = 0, wait_ns_ = 0, dropped_ = 0;
  TimePoint sweep_at_{}, warn_at_{};
};

}  // namespace gneiss::server
