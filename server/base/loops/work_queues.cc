// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/work_queues.h"

#include <algorithm>
#include <utility>

#include "protocol/base/process_limits.h"
#include "server/base/limits.h"

namespace gneiss::server {
namespace {

std::size_t ThreadsForCores(std::size_t least, std::size_t cores_each) {
  return std::max(least, UsableCores() / cores_each);
}

}  // namespace

WorkQueues::WorkQueues(const std::vector<std::filesystem::path>& log_dirs, std::string owner)
    : owner_(std::move(owner)),
      background_({"background", owner_}, ThreadsForCores(2, 8)),
      logins_(Add({.name = "login", .owner = owner_, .serves_newest_in_overload = true},
                  UsableCores())),
      security_files_(Add({"security_files", owner_}, 4)),
      cpu_(Add({"cpu", owner_}, 1)),
      key_index_(Add({"key_index", owner_}, ThreadsForCores(2, 2))),
      all_log_dirs_(Add({"all_log_dirs", owner_}, 2)),
      admin_(Add({"admin", owner_}, 4)),
      metrics_(Add({"metrics", owner_}, 8)) {
  for (const std::filesystem::path& dir : log_dirs) {
    log_dirs_.push_back(
        {.reads = Add({"read", dir}, 1),
         .replica_reads = Add({"replica_read", dir}, ThreadsForCores(2, 4)),
         .producer_reads = Add({"producer_read", dir}, ThreadsForCores(2, 4)),
         .coordinator_loads = Add({"coordinator_load", dir}, ThreadsForCores(2, 8))});
  }
  SetIoThreads(std::nullopt);
}

WorkQueue& WorkQueues::Add(FairQueue::Options options, std::size_t threads) {
  return others_.emplace_back(std::move(options), threads, &background_);
}

void WorkQueues::SetIoThreads(std::optional<std::size_t> threads) {
  const std::size_t most = std::min(limits::kIoThreadsMax, AffordableThreads());
  if (threads) threads = std::clamp<std::size_t>(*threads, 1, most);
  cpu_.SetThreads(threads.value_or(ThreadsForCores(2, 1)));
  // More readers than cores cost a replay from the page cache a tenth of its CPU time.
  const std::size_t readers = ThreadsForCores(std::clamp<std::size_t>(UsableCores(), 2, 4), 2);
  for (const LogDir& dir : log_dirs_) dir.reads.SetThreads(threads.value_or(readers));
}

TimePoint::duration WorkQueues::ReadStall(std::size_t log_dir) const {
  const LogDir& dir = log_dirs_.at(log_dir);
  TimePoint::duration stall{};
  TimePoint responded_at{};
  for (const WorkQueue* const queue :
       {&dir.reads, &dir.replica_reads, &dir.producer_reads, &dir.coordinator_loads}) {
    stall = std::max(stall, queue->Stall());
    responded_at = std::max(responded_at, queue->disk_responded_at());
  }
  return std::min(stall, Clock::System().Now() - responded_at);
}

std::vector<QueueStats> WorkQueues::Stats() const {
  if (log_dirs_.empty()) return {logins_.Stats(), security_files_.Stats()};  // it is no broker
  std::vector<QueueStats> stats{background_.Stats()};
  for (const WorkQueue& queue : others_) stats.push_back(queue.Stats());
  return stats;
}

void WorkQueues::Join() {
  for (WorkQueue& queue : others_) queue.Join();
  background_.Join();
}

}  // namespace gneiss::server
