// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/led_partitions.h"

#include <utility>
#include "server/metadata/default_replication.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::seconds kLookInterval{1};

}  // namespace

LedPartitions::LedPartitions(Options options) : options_(std::move(options)) {
  worker_.Start([this] { Run(); });
}

LedPartitions::~LedPartitions() { Stop(); }

void LedPartitions::Stop() {
  worker_.RequestStop();
  for (const std::shared_ptr<ReplicaSet>& set : All()) set->Resign();
}

std::shared_ptr<ReplicaSet> LedPartitions::BecomeLeader(const Partition& partition,
                                                        const PartitionImage& image) {
  const Key key{partition.topic_id, partition.tp.partition};
  const TimePoint now = Clock::System().Now();
  const std::int32_t min_insync_replicas = MinIsrOf(*partition.config, image);
  const bool throttled = partition.config->leader_throttled.Has(partition.tp.partition);
  std::shared_ptr<ReplicaSet> set = Find(key);
  if (image.replicas.size() > 1) {
    if (set != nullptr && set->leader_epoch() == image.leader_epoch) {
      set->Changed(image, min_insync_replicas, now);
      set->SetThrottled(throttled);
      return set;
    }
    if (set != nullptr) set->Close();
    set = ReplicaSet::Create({.tp = partition.tp,
                              .topic_id = partition.topic_id,
                              .log = partition.log,
                              .terms = options_.terms,
                              .propose = options_.propose,
                              .throttle = options_.throttle},
                             image, min_insync_replicas, now);
    set->SetThrottled(throttled);
    const MutexLock lock(mutex_);
    sets_[key] = set;
    worker_.Wake();
    return set;
  }
  if (set != nullptr) {
    set->Close();
    // What the set may have said since the log became the only copy.
    partition.log->ReplicatedTo(image.leader_epoch, kEndless);
    const MutexLock lock(mutex_);
    sets_.erase(key);
  }
  return nullptr;
}

void LedPartitions::Forget(const TopicPartition& tp, const Uuid& topic_id) {
  const Key key{topic_id, tp.partition};
  const std::shared_ptr<ReplicaSet> set = Find(key);
  if (set == nullptr) return;
  set->Close();
  const MutexLock lock(mutex_);
  sets_.erase(key);
}

LedPartitions::Figures LedPartitions::figures() const {
  Figures figures;
  const MutexLock lock(mutex_);
  figures.partitions = sets_.size();
  for (const auto& [key, set] : sets_) {
    if (set->in_sync() < set->replicas()) ++figures.under_replicated;
    if (!set->has_enough()) ++figures.under_min_isr;
  }
  return figures;
}

bool LedPartitions::Fetches(BrokerId replica, const Uuid& topic_id, PartitionId partition) const {
  const std::shared_ptr<ReplicaSet> set = Find({topic_id, partition});
  return set != nullptr && set->Fetches(replica, Clock::System().Now());
}

void LedPartitions::Run() {
  while (worker_.Sleep(kLookInterval)) {
    const Sets sets = All();
    // The sets are asked without our mutex: those who lead and forget need not wait for all.
    for (const std::shared_ptr<ReplicaSet>& set : sets) set->MaybeShrinkIsr(Clock::System().Now());
    if (sets.empty()) worker_.Wait();
  }
}

std::shared_ptr<ReplicaSet> LedPartitions::Find(const Key& key) const {
  const MutexLock lock(mutex_);
  const auto found = sets_.find(key);
  return found != sets_.end() ? found->second : nullptr;
}

LedPartitions::Sets LedPartitions::All() const {
  const MutexLock lock(mutex_);
  Sets all;
  all.reserve(sets_.size());
  for (const auto& [key, set] : sets_) all.push_back(set);
  return all;
}

}  // namespace gneiss::server
