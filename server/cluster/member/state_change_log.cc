// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/state_change_log.h"

#include <algorithm>
#include <string>
#include <vector>

#include "server/base/burst_log.h"

namespace gneiss::server {
namespace {

std::string BrokerList(const std::vector<BrokerId>& brokers) {
  std::string text;
  for (const BrokerId id : brokers) text += (text.empty() ? "" : ",") + std::to_string(id.value());
  return "[" + text + "]";
}

void LogBrokerChanges(const MetadataImage& before, const MetadataImage& after) {
  for (const auto& [id, broker] : before.brokers()) {
    LOG_IF(INFO, !after.brokers().contains(id)) << "broker unregistered broker=" << id;
  }
  for (const auto& [id, broker] : after.brokers()) {
    const auto old = before.brokers().find(id);
    const bool is_new = old == before.brokers().end() || old->second.epoch != broker.epoch;
    LOG_IF(INFO, is_new) << "broker registered broker=" << id << " epoch=" << broker.epoch;
    if (broker.fenced == (is_new || old->second.fenced)) continue;
    LOG(INFO) << "broker " << (broker.fenced ? "fenced" : "unfenced") << " broker=" << id
              << " epoch=" << broker.epoch
              << (broker.in_controlled_shutdown ? " reason=\"controlled shutdown\"" : "");
  }
}

void LogPartitionChange(const TopicPartition& tp, const PartitionImage& before,
                        const PartitionImage& after) {
  const auto state = [&] {
    return " partition=" + tp.topic + "-" + std::to_string(tp.partition.value()) +
           " leader=" + std::to_string(after.leader.value()) +
           " leader_epoch=" + std::to_string(after.leader_epoch.value()) +
           " isr=" + BrokerList(after.isr);
  };
  if (before.replicas != after.replicas) {
    LOG_BURST(INFO, "replicas assigned") << state() << " replicas=" << BrokerList(after.replicas)
                                         << " old_replicas=" << BrokerList(before.replicas);
    if (before.replicas.empty()) return;
  }
  if (before.leader != after.leader) {
    if (after.leader < BrokerId(0)) {
      LOG_BURST(WARNING, "partition is offline")
          << state() << " old_leader=" << before.leader
          << " elr=" << BrokerList(after.eligible_leader_replicas);
    } else {
      LOG_BURST(INFO, "leader changed") << state() << " old_leader=" << before.leader
                                        << (after.is_recovering ? " election=unclean" : "");
    }
  }
  if (!std::ranges::all_of(before.isr, [&after](BrokerId id) { return after.IsInSync(id); })) {
    LOG_BURST(INFO, "ISR shrunk") << state() << " old_isr=" << BrokerList(before.isr);
  } else if (after.isr.size() > before.isr.size()) {
    LOG_BURST(INFO, "ISR expanded") << state() << " old_isr=" << BrokerList(before.isr);
  }
}

}  // namespace

void LogStateChanges(const MetadataImage& before, const MetadataImage& after, BrokerId self) {
  LogBrokerChanges(before, after);
  const PartitionImage none;
  for (const TopicChange& change : ChangedTopics(before, after)) {
    if (change.after == nullptr) {
      LOG_BURST(INFO, "topic deleted") << " topic=" << change.before->name;
      continue;
    }
    for (std::size_t i = 0; i < change.after->partitions.size(); ++i) {
      const bool existed = change.before != nullptr && i < change.before->partitions.size();
      const PartitionImage& old = existed ? change.before->partitions[i] : none;
      const PartitionImage& now = change.after->partitions[i];
      if (existed && old.partition_epoch == now.partition_epoch) continue;
      if (!old.HasReplica(self) && !now.HasReplica(self)) continue;
      LogPartitionChange({change.after->name, PartitionId(static_cast<std::int32_t>(i))}, old, now);
    }
  }
}

}  // namespace gneiss::server
