// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "protocol/base/worker.h"
#include "server/delay/delay_partition.h"
#include "server/net/client/channel.h"
#include "server/replica/partitions/watched_topics.h"

namespace gneiss::server {

// Of the partitions of a delay topic that this broker leads.
struct DelayStats {
  std::optional<std::int64_t> pending = 0;  // unknown while an index is rebuilt
  TimestampMs overdue_ms = 0;
  std::uint64_t delivered = 0;
  std::uint64_t refused = 0;
  std::map<DelayProblem::Reason, int> stalled_partitions{};
};

// DelayService runs the rounds of the delay topics' partitions that this broker leads, eight at a
// time. Its threads start with the first such topic.
// Threads: Stats and ProblemsOf any; the rest its owner's.
class DelayService {
 public:
  // All of it outlives Stop.
  struct Parts {
    MetadataSource& metadata;
    const PartitionTable& partitions;
    engine::KeyIndex& index;
    std::function<client::Route(BrokerId, const std::string& target)> route_to;  // as the broker
  };
  explicit DelayService(const Parts& parts);
  ~DelayService() { Stop(); }

  void Start();
  // No round begins before this: a seed may still replace its timers, or fail.
  void OnBrokerReady() { is_ready_ = true; }
  // Begins no further round, and briefly waits for the others, so that none is repeated.
  void Drain() EXCLUDES(mutex_);
  // Waits for calls to the targets, so stop their routes first.
  void Stop();

  std::map<std::string, DelayStats> Stats() const EXCLUDES(mutex_);
  std::vector<DelayProblem> ProblemsOf(const Partition& partition) const EXCLUDES(mutex_);

 private:
  using Led = std::map<std::shared_ptr<engine::PartitionLog>, std::shared_ptr<DelayPartition>>;

  void Run() EXCLUDES(mutex_);
  Led led() const EXCLUDES(mutex_);

  const TimerTarget target_;
  const DelayPartition::Services services_;
  WatchedTopics topics_;
  std::atomic<bool> is_started_ = false, is_ready_ = false;
  mutable Mutex mutex_;
  Led led_ GUARDED_BY(mutex_);
  Worker rounds_{"delay-round", {.threads_max = 8, .idle_max = std::chrono::seconds(30)}};
  // Shared with rounds, which a log may end after Stop.
  const std::shared_ptr<Worker> scheduler_ = std::make_shared<Worker>("delay");
};

}  // namespace gneiss::server
