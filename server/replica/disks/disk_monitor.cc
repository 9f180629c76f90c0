// SPDX-License-Identifier: Apache-2.0
#include "server/replica/disks/disk_monitor.h"

#include <glog/logging.h>

#include <algorithm>

#include "engine/api/await_log.h"
#include "engine/api/disk_health.h"
#include "server/base/loops/work_queues.h"
#include "server/config/disk_keys.h"
#include "server/config/properties.h"
#include "server/replica/disks/replica_reader.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kStallCheckInterval{500};
constexpr std::chrono::seconds kRepairInterval{1}, kRepairBackoffMax{15}, kRefetchTimeout{5};
// A repair that fails may have copied most of a file: it gets a tenth of the time at most.
constexpr int kRepairIdleFactor = 10;
// For a replica to leave the ISR and be discarded. Controllers without KIP-858 never let it.
constexpr std::chrono::seconds kReplacementTimeout{30};

PeerOptions WithRefetchTimeout(PeerOptions options) {
  options.timeout = kRefetchTimeout;
  return options;
}

}  // namespace

DiskMonitor::DiskMonitor(const BrokerConfig& config, ClusterMember& member, PeerOptions to_brokers)
    : config_(config),
      member_(member),
      peers_({.metadata = member,
              .listener = config.inter_broker_listener,
              .options = WithRefetchTimeout(std::move(to_brokers))}),
      log_dirs_(config.log_dirs.size()) {
  const Properties properties(config.static_values);
  properties.Read(kStallTimeoutKey, stall_timeout_);
}

void DiskMonitor::Start(const engine::Engine& engine, const WorkQueues& queues,
                        const PartitionTable& partitions) {
  stall_thread_.Start([this, &engine, &queues] {
    while (stall_thread_.Sleep(kStallCheckInterval)) CheckStalls(engine, queues);
  });
  repair_thread_.Start([this, &partitions] {
    while (repair_thread_.Sleep(kRepairInterval)) RepairAll(partitions);
  });
}

void DiskMonitor::Stop() {
  peers_.Stop();
  stall_thread_.Stop();
  repair_thread_.Stop();
}

StoreFitness DiskMonitor::FitnessOf(std::size_t log_dir) const {
  const MutexLock lock(mutex_);
  return log_dirs_[log_dir].fitness();
}

StoreFitness DiskMonitor::FitnessOfMetadataDir() const {
  const MutexLock lock(mutex_);
  return metadata_writes_.fitness();
}

bool DiskMonitor::HasDamagedCoordinator(const Partition& partition) const {
  const MutexLock lock(mutex_);
  const auto found = damaged_coordinators_.find(partition.tp);
  return found != damaged_coordinators_.end() && found->second == partition.leader_epoch;
}

DiskStats DiskMonitor::stats() const {
  const MutexLock lock(mutex_);
  return stats_;
}

std::vector<PartitionPtr> DiskMonitor::Replicas(const PartitionTable& partitions) const {
  std::vector<PartitionPtr> replicas;
  const MetadataImagePtr image = member_.image();
  for (const auto& [name, topic] : image->topics()) {
    for (std::int32_t i = 0; i < std::ssize(topic->partitions); ++i) {
      if (PartitionPtr replica = partitions.FindReplica(name, PartitionId(i)))
        replicas.push_back(std::move(replica));
    }
  }
  return replicas;
}

void DiskMonitor::CheckStalls(const engine::Engine& engine, const WorkQueues& queues) {
  const std::vector<std::chrono::nanoseconds> stalls = engine::WriteStalls(engine);
  bool has_trouble = stats().damaged_replicas > 0;
  std::uint64_t hung = 0;
  for (std::size_t i = 0; i < stalls.size(); ++i) {
    const std::chrono::nanoseconds read_stall = queues.ReadStall(i);
    const StoreFitness before = FitnessOf(i);
    {
      const MutexLock lock(mutex_);
      log_dirs_[i].Update(std::max(stalls[i], read_stall), stall_timeout_, Clock::System().Now());
      if (config_.log_dirs[i] == config_.metadata_dir())
        metadata_writes_.Update(stalls[i], stall_timeout_, Clock::System().Now());
    }
    const StoreFitness after = FitnessOf(i);
    has_trouble = has_trouble || after != StoreFitness::kFit;
    hung += after == StoreFitness::kHung ? 1 : 0;
    if (after == before) continue;
    const std::string path = config_.log_dirs[i];
    LOG_IF(ERROR, after == StoreFitness::kHung)
        << (stalls[i] < stall_timeout_ ? "a read" : "a write or fsync") << " hangs dir=" << path;
    LOG_IF(INFO, after == StoreFitness::kFit) << "reads and writes no longer hang dir=" << path;
  }
  if (std::exchange(had_trouble_, has_trouble) || has_trouble) ++changes_;
  if (hung > 0) member_.FenceIfBlocked(stall_timeout_);
  const MutexLock lock(mutex_);
  stats_.hung_log_dirs = hung;
}

void DiskMonitor::RepairAll(const PartitionTable& partitions) {
  std::vector<PartitionPtr> damaged = Replicas(partitions);
  std::erase_if(damaged, [this, image = member_.image()](const PartitionPtr& one) {
    const ReplicaPlan plan = PlanOf(*image, *one);
    if (plan.leaves_isr || plan.hands_over) ++changes_;
    return !plan.needs_repair();
  });
  const auto is_unreadable = [](const PartitionPtr& one) {
    return one->log->health().is_unreadable;
  };
  {
    const MutexLock lock(mutex_);
    stats_.damaged_replicas =
        static_cast<std::uint64_t>(std::ranges::count_if(damaged, is_unreadable));
    for (const PartitionPtr& one : damaged) {
      if (IsInternalTopic(one->tp.topic) && one->replicas != nullptr && is_unreadable(one))
        damaged_coordinators_[one->tp] = one->leader_epoch;
    }
    std::erase_if(damaged_coordinators_, [&partitions](const auto& entry) {
      const PartitionPtr led = partitions.Find(entry.first.topic, entry.first.partition);
      return led == nullptr || led->leader_epoch != entry.second;
    });
    if (!damaged_coordinators_.empty()) ++changes_;
  }
  std::map<TopicPartition, Retry> earlier = std::exchange(retries_, {});
  std::erase_if(earlier, [&](const auto& entry) {
    const auto& [tp, retry] = entry;
    const PartitionPtr now = partitions.FindReplica(tp.topic, tp.partition);
    if (now != nullptr && now->log == retry.log.lock()) return false;
    if (retry.is_being_replaced && !retry.is_counted) CountRepair(tp);
    return true;
  });
  for (const PartitionPtr& partition : damaged) {
    Retry& retry = retries_[partition->tp] = earlier[partition->tp];
    retry.log = partition->log;
    if (Clock::System().Now() >= retry.at && !repair_thread_.is_stopping()) {
      Repair(partition, retry);
    }
  }
}

ReplicaPlan DiskMonitor::PlanOf(const MetadataImage& image, const Partition& partition,
                                int failed_repairs) const {
  const auto topic = image.FindTopic(partition.topic_id);
  if (topic == nullptr) return {};
  const auto index = static_cast<std::size_t>(partition.tp.partition.value());
  return PlanForReplica(partition.log->health(), topic->partitions[index], config_.node_id,
                        *partition.config, failed_repairs);
}

// Nothing is discarded before another replica in the ISR has shown that it can read its whole log.
Status DiskMonitor::CheckCanReplace(const PartitionPtr& partition, const PartitionImage& state,
                                    ReplicaPlan::Replacement replacement) {
  using enum ReplicaPlan::Replacement;
  if (replacement == kAwaitsStore) return Fail(Errc::kStorage, "the store is not writable");
  Status readable = Fail(Errc::kWouldBlock, "too few other replicas are in the ISR");
  if (replacement == kAwaitsIsr) return readable;
  for (const BrokerId id : state.isr) {
    if (id == config_.node_id) continue;
    readable = ReadWholeReplica(peers_, id, partition);
    if (readable) break;
  }
  return readable;
}

Status DiskMonitor::RepairInPlace(const PartitionPtr& partition, const PartitionImage& state) {
  std::vector<BrokerId> others = state.replicas;
  std::erase(others, config_.node_id);
  std::ranges::partition(others, [&state](BrokerId id) { return state.IsInSync(id); });
  std::vector<engine::ReplicaReader> readers;
  for (const BrokerId id : others)
    readers.emplace_back(std::bind_front(ReadReplica, std::ref(peers_), id, partition));
  if (partition->config->cleanup_compact && !others.empty()) {  // first, in case of a crash
    GNEISS_RETURN_IF_ERROR(engine::AwaitLog(
        [&](auto done) {
          partition->log->SetMark(engine::ReplicaMark::kPatched, true, std::move(done));
        },
        [this] { return repair_thread_.is_stopping(); }));
  }
  return engine::RefetchDamaged(partition->log, readers);
}

void DiskMonitor::CountRepair(const TopicPartition& tp) {
  LOG(WARNING) << "a damaged replica was repaired partition=" << tp;
  const MutexLock lock(mutex_);
  ++stats_.repairs;
}

void DiskMonitor::Repair(const PartitionPtr& partition, Retry& retry) {
  const auto image = member_.image();
  const auto topic = image->FindTopic(partition->topic_id);
  if (topic == nullptr) return;
  const PartitionImage& state =
      topic->partitions[static_cast<std::size_t>(partition->tp.partition.value())];
  const TimePoint began = Clock::System().Now();
  const auto set_replaced = [&](bool is_set) {
    retry.is_being_replaced = is_set;
    partition->log->SetMark(engine::ReplicaMark::kNeedsReplacement, is_set, [](const Status&) {});
  };
  if (retry.is_being_replaced) retry.failures = kPreferredRepairAttempts;
  set_replaced(false);
  const ReplicaPlan plan = PlanOf(*image, *partition, retry.failures);
  Status repaired;
  if (plan.patches) {
    repaired = RepairInPlace(partition, state);
    if (repaired) {
      retry = {.log = partition->log, .is_counted = partition->config->cleanup_compact};
      return CountRepair(partition->tp);
    }
  }
  if (plan.replacement != ReplicaPlan::Replacement::kNone) {
    Status possible = CheckCanReplace(partition, state, plan.replacement);
    if (possible) {
      LOG(WARNING) << "a damaged replica is set aside and fetched again partition="
                   << partition->tp;
      set_replaced(true);
      retry.at = Clock::System().Now() + kReplacementTimeout;
      return;
    }
    if (repaired) repaired = std::move(possible);
  }
  if (!repaired && partition->log->health().is_unreadable) {
    LOG_EVERY_T(ERROR, 10) << "a damaged replica is not repaired yet partition=" << partition->tp
                           << " error=\"" << repaired.error().detail << '"';
  }
  ++retry.failures;
  const TimePoint now = Clock::System().Now();
  // The loop itself pauses for one interval.
  const std::chrono::nanoseconds delay = retry.backoff.Next() - kRepairInterval;
  retry.at = now + std::min(delay, std::max<std::chrono::nanoseconds>(
                                       kRepairBackoffMax, kRepairIdleFactor * (now - began)));
}

}  // namespace gneiss::server
