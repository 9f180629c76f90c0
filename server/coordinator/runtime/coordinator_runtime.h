// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <glog/logging.h>
#include <boost/asio/any_io_executor.hpp>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "server/base/loops/work_queues.h"
#include "server/coordinator/runtime/coordinator_log.h"
#include "server/coordinator/runtime/deferred_loads.h"
#include "server/coordinator/runtime/java_string.h"
#include "server/coordinator/runtime/loop_alarm.h"
#include "server/coordinator/runtime/state_memory.h"
#include "server/metadata/metadata_source.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

// CoordinatorRuntime keeps one Shard for each partition of an internal topic that this broker
// leads, and routes keys to them, as Kafka's class of the same name does. A shard lasts for one
// leader epoch: another broker may have written to the partition between two of them.
//
// A Shard is created in the loading state and has these thread-safe members:
//   void StartEmpty()       the partition has no records: serve at once
//   void Close(ErrorCode)   fail all pending and later requests
//   bool IsLoading() const
//   void Tick()             one of its alarms is due; only for MakeAlarm
//
// Threads: any, except Start, RunEvery and Stop.
template <class Shard>
class CoordinatorRuntime {
 public:
  using ShardPtr = std::shared_ptr<Shard>;
  // Returns the shard's partition, or null once its leader epoch has ended.
  using FindPartition = std::function<PartitionPtr()>;
  // Replays the log into a shard. Runs on the storage pool when the high watermark has reached the
  // log end offset, or never if leadership is lost first. Returns false if the state does not
  // fit into memory: the shard stays loading, and it runs again later.
  using Loader = std::function<bool(const engine::PartitionLog&)>;

  // The references outlive the runtime. The functions run on the thread that applies metadata.
  struct Parts {
    std::string topic;
    StateKind kind;
    BrokerId node_id;
    Clock& clock;
    MetadataSource& metadata;
    PartitionTable& partitions;  // subscribes to the metadata before the runtime does
    WorkQueues& queues;
    boost::asio::any_io_executor timers;
    std::function<ShardPtr(FindPartition)> make_shard;
    std::function<Loader(ShardPtr)> make_loader;  // not called for an empty partition
    // Runs on the storage pool, every second while a shard does not fit into memory. Optional.
    std::function<void()> shed_load{};
  };
  explicit CoordinatorRuntime(Parts parts) : parts_(std::move(parts)) {}

  // Follows leadership from here on. REQUIRES: the metadata has not changed yet.
  void Start();
  // Runs `task` of every shard on the storage pool, until Stop.
  void RunEvery(std::chrono::milliseconds interval, void (Shard::*task)());
  // Closes all shards and creates no more. REQUIRES: the storage pool is not joined yet.
  void Stop() EXCLUDES(mutex_);

  // None while the topic does not exist.
  std::optional<PartitionId> PartitionOf(const std::string& key) const {
    return table()->PartitionOf(key);
  }
  // Both return null if this broker is not the coordinator.
  ShardPtr ShardAt(PartitionId partition) const { return table()->At(partition); }
  ShardPtr ShardOf(const std::string& key) const {
    const TablePtr current = table();
    const std::optional<PartitionId> partition = current->PartitionOf(key);
    return partition ? current->At(*partition) : nullptr;
  }
  // Those of all partitions that this broker leads.
  std::vector<ShardPtr> Shards() const;
  bool IsLoading() const { return std::ranges::any_of(Shards(), &Shard::IsLoading); }

  // An alarm that calls the shard's Tick, and does not keep the shard alive.
  std::unique_ptr<Alarm> MakeAlarm(const ShardPtr& shard) const {
    return std::make_unique<LoopAlarm>(parts_.timers, [weak = std::weak_ptr<Shard>(shard)] {
      if (const ShardPtr alive = weak.lock()) alive->Tick();
    });
  }

 private:
  struct Slot {
    PartitionId partition;
    LeaderEpoch epoch;  // kNoLeaderEpoch: this broker is not the leader
    ShardPtr shard;     // null then, and if the log is offline
  };
  // Immutable: a change replaces it.
  struct Table {
    Uuid topic_id;
    std::vector<Slot> slots;  // by partition
    std::size_t led = 0;
    std::size_t replicated = 0;

    std::optional<PartitionId> PartitionOf(const std::string& key) const {
      if (slots.empty()) return std::nullopt;
      return PartitionId(CoordinatorPartition(key, static_cast<std::int32_t>(slots.size())));
    }
    ShardPtr At(PartitionId partition) const {
      const auto index = static_cast<std::size_t>(partition.value());
      return index < slots.size() ? slots[index].shard : nullptr;
    }
    bool Lacks(const Slot& slot) const {
      return slot.shard != nullptr && At(slot.partition) != slot.shard;
    }
  };
  using TablePtr = std::shared_ptr<const Table>;

  TablePtr table() const EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return table_;
  }
  void OnTopicChange(const TopicImage* topic) EXCLUDES(mutex_);
  Table MakeTable(const TopicImage& topic, const Table& before) const;
  ShardPtr MakeShard(PartitionId partition, LeaderEpoch epoch) const;
  FindPartition PartitionFinder(PartitionId partition, LeaderEpoch epoch) const;
  void Load(const Slot& slot) EXCLUDES(mutex_);
  void LoadPostponed() EXCLUDES(mutex_);
  void ScheduleRetry() EXCLUDES(mutex_);
  void RetryLoads() EXCLUDES(mutex_);

  const Parts parts_;
  CoordinatorPartitions counts_{parts_.kind};
  DeferredLoads deferred_;
  LoopAlarm retry_{parts_.timers,
                   [this] { parts_.queues.background().Post([this] { RetryLoads(); }); }};
  LoopAlarm recheck_{parts_.timers,
                     [this] { parts_.queues.background().Post([this] { LoadPostponed(); }); }};
  std::list<std::optional<LoopAlarm>> periodic_;  // a list, since each refers to itself
  mutable Mutex mutex_;
  TablePtr table_ GUARDED_BY(mutex_) = std::make_shared<const Table>();
  std::vector<Slot> postponed_ GUARDED_BY(mutex_);  // their logs have earlier writes
  bool stopped_ GUARDED_BY(mutex_) = false;
};

template <class Shard>
void CoordinatorRuntime<Shard>::Start() {
  const auto refresh = [this] {
    OnTopicChange(parts_.metadata.image()->FindTopic(parts_.topic).get());
  };
  refresh();
  parts_.partitions.SubscribeToDeferred(refresh);
  parts_.metadata.Subscribe([this](const MetadataImage& before, const MetadataImage& after) {
    const std::shared_ptr<const TopicImage> topic = after.FindTopic(parts_.topic);
    if (topic != before.FindTopic(parts_.topic)) OnTopicChange(topic.get());
  });
}

template <class Shard>
void CoordinatorRuntime<Shard>::RunEvery(std::chrono::milliseconds interval,
                                         void (Shard::*task)()) {
  std::optional<LoopAlarm>& alarm = periodic_.emplace_back();
  alarm.emplace(parts_.timers, [this, &alarm, interval, task] {
    parts_.queues.background().Post([shards = Shards(), task] {
      for (const ShardPtr& shard : shards) std::invoke(task, *shard);
    });
    const MutexLock lock(mutex_);
    if (!stopped_) alarm->WakeAt(parts_.clock.Now() + interval);
  });
  alarm->WakeAt(parts_.clock.Now() + interval);
}

template <class Shard>
void CoordinatorRuntime<Shard>::Stop() {
  {
    const MutexLock lock(mutex_);
    if (std::exchange(stopped_, true)) return;
  }
  retry_.Cancel();
  recheck_.Cancel();
  for (std::optional<LoopAlarm>& alarm : periodic_) alarm->Cancel();
  for (const ShardPtr& shard : Shards()) shard->Close(ErrorCode::kCoordinatorNotAvailable);
}

template <class Shard>
auto CoordinatorRuntime<Shard>::Shards() const -> std::vector<ShardPtr> {
  const TablePtr current = table();
  std::vector<ShardPtr> shards;
  for (const Slot& slot : current->slots) {
    if (slot.shard != nullptr) shards.push_back(slot.shard);
  }
  return shards;
}

template <class Shard>
void CoordinatorRuntime<Shard>::OnTopicChange(const TopicImage* topic) {
  const TablePtr before = table();
  if (topic == nullptr && !before->slots.empty()) {
    LOG(WARNING) << "internal topic was deleted, dropping its coordinator state topic="
                 << parts_.topic;
  }
  const auto after =
      std::make_shared<const Table>(topic != nullptr ? MakeTable(*topic, *before) : Table());
  {
    const MutexLock lock(mutex_);
    if (stopped_) return;
    table_ = after;
  }
  for (const Slot& slot : before->slots) {
    if (after->Lacks(slot)) slot.shard->Close(ErrorCode::kNotCoordinator);
  }
  counts_.Set(after->led, after->replicated);
  // A shard is published before it is loaded. Otherwise a transaction marker that is written after
  // the log was read would find no shard, and its transaction's offsets would stay pending.
  for (const Slot& slot : after->slots) {
    if (before->Lacks(slot) && slot.shard->IsLoading()) Load(slot);
  }
}

// The partition count stays what it was when the topic appeared: keys are hashed by it.
template <class Shard>
auto CoordinatorRuntime<Shard>::MakeTable(const TopicImage& topic, const Table& before) const
    -> Table {
  const bool is_same_topic = !before.slots.empty() && before.topic_id == topic.id;
  const std::size_t count = is_same_topic ? before.slots.size() : topic.partitions.size();
  if (count != topic.partitions.size()) {
    LOG(WARNING) << "partitions added to an internal topic are not used until a restart topic="
                 << parts_.topic;
  }
  Table after{.topic_id = topic.id, .slots = {}};
  for (std::size_t i = 0; i < count; ++i) {
    const PartitionId id(static_cast<std::int32_t>(i));
    const PartitionImage& partition = topic.partitions[i];
    if (partition.leader == parts_.node_id) ++after.led;
    if (partition.HasReplica(parts_.node_id)) ++after.replicated;
    if (partition.leader != parts_.node_id) {
      after.slots.push_back({id, kNoLeaderEpoch, nullptr});
    } else if (is_same_topic && before.slots[i].epoch == partition.leader_epoch &&
               before.slots[i].shard != nullptr) {
      after.slots.push_back(before.slots[i]);
    } else {
      after.slots.push_back({id, partition.leader_epoch, MakeShard(id, partition.leader_epoch)});
    }
  }
  return after;
}

template <class Shard>
auto CoordinatorRuntime<Shard>::MakeShard(PartitionId partition, LeaderEpoch epoch) const
    -> ShardPtr {
  FindPartition find = PartitionFinder(partition, epoch);
  const PartitionPtr found = find();
  if (found == nullptr) return nullptr;
  ShardPtr shard = parts_.make_shard(std::move(find));
  const engine::LogOffsets offsets = found->log->offsets();
  if (offsets.log_start == offsets.log_end && !offsets.has_earlier_writes) shard->StartEmpty();
  return shard;
}

template <class Shard>
auto CoordinatorRuntime<Shard>::PartitionFinder(PartitionId partition, LeaderEpoch epoch) const
    -> FindPartition {
  return [&partitions = parts_.partitions, topic = parts_.topic, partition, epoch] {
    PartitionPtr found = partitions.Find(topic, partition);
    return found != nullptr && found->leader_epoch == epoch ? found : nullptr;
  };
}

template <class Shard>
void CoordinatorRuntime<Shard>::Load(const Slot& slot) {
  const PartitionPtr found = PartitionFinder(slot.partition, slot.epoch)();
  if (found == nullptr) return slot.shard->Close(ErrorCode::kNotCoordinator);
  // The shard would miss these records. Nothing signals their end, since they may also fail.
  if (found->log->offsets().has_earlier_writes) {
    const MutexLock lock(mutex_);
    if (stopped_) return;
    if (postponed_.empty()) recheck_.WakeAt(parts_.clock.Now() + std::chrono::milliseconds(10));
    return postponed_.push_back(slot);
  }
  const DeferredLoads::Load load{
      .is_loading = std::bind_front(&Shard::IsLoading, slot.shard),
      .attempt = [loader = parts_.make_loader(slot.shard), found] { return loader(*found->log); }};
  auto job = [this, load] {
    if (!load.attempt() && deferred_.Add(load)) ScheduleRetry();
  };
  WorkQueue& loads = parts_.queues.log_dir(found->log->log_dir_index()).coordinator_loads;
  WhenReplicated(*found->log, [&loads, job, claim = Claim{std::string(parts_.topic)}] {
    loads.Post(job, claim);
  });
}

template <class Shard>
void CoordinatorRuntime<Shard>::LoadPostponed() {
  std::vector<Slot> slots;
  if (const MutexLock lock(mutex_); !stopped_) slots.swap(postponed_);
  for (const Slot& slot : slots) {
    if (!table()->Lacks(slot)) Load(slot);
  }
}

template <class Shard>
void CoordinatorRuntime<Shard>::ScheduleRetry() {
  const MutexLock lock(mutex_);
  if (!stopped_) retry_.WakeAt(parts_.clock.Now() + std::chrono::seconds(1));
}

template <class Shard>
void CoordinatorRuntime<Shard>::RetryLoads() {
  if (!deferred_.Retry(parts_.clock.Now())) return;
  if (const MutexLock lock(mutex_); stopped_) return;
  if (parts_.shed_load) parts_.shed_load();
  ScheduleRetry();
}

}  // namespace gneiss::server
