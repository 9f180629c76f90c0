// SPDX-License-Identifier: Apache-2.0
#include "server/delay/delay_service.h"

#include <algorithm>
#include <future>
#include <utility>
#include <vector>

#include "server/config/event_topics.h"

namespace gneiss::server {
namespace {

// Polling also notices a clock that jumps.
constexpr std::chrono::milliseconds kDelayPollInterval{20};
constexpr std::chrono::seconds kDelayDrainMax{2};

bool IsDelayTopic(const MetadataImage& image, const std::string& topic) {
  return ReadEventConfig(image, topic).delay_target.has_value();
}

// All begin before the first is awaited, so that they share an fsync.
Status SyncLocalReplicas(const PartitionTable& table, std::span<const TopicPartition> partitions) {
  std::vector<std::future<Status>> syncs;
  for (const TopicPartition& tp : partitions) {
    const PartitionPtr replica = table.FindReplica(tp.topic, tp.partition);
    if (replica == nullptr) continue;
    std::promise<Status> promise;
    syncs.push_back(promise.get_future());
    // A follower's failure does not hold back what its leader has acknowledged.
    replica->log->Sync(
        [done = std::move(promise), leads = replica->leads](const Status& status) mutable {
          done.set_value(leads ? status : Status());
        });
  }
  for (std::future<Status>& sync : syncs) GNEISS_RETURN_IF_ERROR(sync.get());
  return {};
}

}  // namespace

DelayService::DelayService(const Parts& parts)
    : target_({.metadata = parts.metadata,
               .clock = Clock::System(),
               .produce =
                   [route_to = parts.route_to](BrokerId leader, const client::Produce& call) {
                     return route_to(leader, call.partitions.front().tp.topic).Call(call);
                   },
               .sync = std::bind_front(SyncLocalReplicas, std::cref(parts.partitions))}),
      services_{Clock::System(), parts.index, target_},
      topics_(parts.metadata, parts.partitions, IsDelayTopic) {}

void DelayService::Start() {
  topics_.Start([this] {
    if (!is_started_.exchange(true)) scheduler_->Start([this] { Run(); });
    scheduler_->Wake();
  });
}

void DelayService::Run() {
  Worker::Duration pause{0};
  while (scheduler_->WaitFor(pause)) {
    const std::vector<PartitionPtr> replicas = topics_.Replicas();
    // Idle partitions must not keep a core busy, however many they are.
    pause = replicas.empty() && topics_.empty()
                ? Worker::Duration::max()
                : kDelayPollInterval * (1 + std::ssize(replicas) / 200);
    const MutexLock lock(mutex_);
    Led before = std::exchange(led_, {});
    for (const PartitionPtr& partition : replicas) {
      if (!partition->leads || !partition->config->events.delay_target) continue;
      led_.insert(before.extract(partition->log));
      std::shared_ptr<DelayPartition>& state = led_[partition->log];
      if (state == nullptr) state = std::make_shared<DelayPartition>(services_);
      if (!is_ready_ || !state->TryBegin(*partition)) continue;
      rounds_.Start([state, partition, scheduler = scheduler_] {
        state->Run(*partition, [scheduler] { scheduler->Wake(); });
      });
    }
    // A partition that is soon led again must not run two rounds at once.
    std::erase_if(before, [](const auto& entry) { return !entry.second->is_running(); });
    led_.merge(before);
    if (!led_.empty()) pause = std::min<Worker::Duration>(pause, std::chrono::seconds(1));
  }
}

DelayService::Led DelayService::led() const {
  const MutexLock lock(mutex_);
  return led_;
}

void DelayService::Drain() {
  scheduler_->Stop();
  const TimePoint deadline = Clock::System().Now() + kDelayDrainMax;
  Backoff backoff(std::chrono::milliseconds(1), kDelayPollInterval);
  for (const auto& [log, state] : led()) {
    while (state->is_running()) {
      if (!backoff.Sleep(deadline)) return;
    }
  }
}

void DelayService::Stop() {
  scheduler_->Stop();
  rounds_.Stop();
}

std::map<std::string, DelayStats> DelayService::Stats() const {
  std::map<std::string, DelayStats> by_topic;
  for (const auto& [log, state] : led()) {
    DelayStats& stats = by_topic[log->topic_partition().topic];
    const Result<engine::TimerCounts> counts = services_.index.CountTimers(*log);
    stats.pending =
        counts && stats.pending ? std::optional(*stats.pending + counts->pending) : std::nullopt;
    for (const DelayProblem& problem : state->Problems(counts ? counts->postponed : 0))
      ++stats.stalled_partitions[problem.reason];
    stats.overdue_ms = std::max(stats.overdue_ms, state->OverdueMs());
    stats.delivered += state->delivered();
    stats.refused += state->refused();
  }
  return by_topic;
}

std::vector<DelayProblem> DelayService::ProblemsOf(const Partition& partition) const {
  const Result<engine::TimerCounts> counts = services_.index.CountTimers(*partition.log);
  const MutexLock lock(mutex_);
  const auto found = led_.find(partition.log);
  if (found == led_.end()) return {};
  return found->second->Problems(counts ? counts->postponed : 0);
}

}  // namespace gneiss::server
