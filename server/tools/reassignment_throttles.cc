// SPDX-License-Identifier: Apache-2.0
#include "server/tools/reassignment_throttles.h"

#include <iostream>
#include <optional>
#include <vector>

#include "server/tools/config_calls.h"
#include "server/tools/lists.h"

namespace gneiss::tools {
namespace {

void AlterBrokerConfigs(Cluster& cluster, const std::set<std::int32_t>& brokers,
                        const std::vector<ConfigChange>& changes) {
  for (const std::int32_t broker : brokers) {
    AlterConfig(cluster, ConfigKind::kBroker, std::to_string(broker), changes);
  }
}

}  // namespace

ThrottledReplicas FindThrottledReplicas(const Reassignments& in_progress,
                                        const ReplicaAssignment& current,
                                        const ReplicaAssignment& targets) {
  ReplicaAssignment sources = current;
  ReplicaAssignment destinations = targets;
  for (const auto& [partition, reassignment] : in_progress) {
    std::vector<std::int32_t>& original = sources[partition];
    original = reassignment.replicas;
    for (const std::int32_t broker : reassignment.adding_replicas) std::erase(original, broker);
    destinations.try_emplace(partition, reassignment.adding_replicas);
  }
  ThrottledReplicas throttled;
  for (const auto& [partition, brokers] : destinations) {
    ThrottledReplicas::OfTopic& topic = throttled.topics[partition.topic];
    const std::string prefix = std::to_string(partition.partition) + ":";
    for (const std::int32_t broker : sources.at(partition)) {
      topic.leaders.insert(prefix + std::to_string(broker));
      throttled.brokers.insert(broker);
    }
    for (const std::int32_t broker : brokers) {
      const std::string replica = prefix + std::to_string(broker);
      if (!topic.leaders.contains(replica)) topic.followers.insert(replica);
      throttled.brokers.insert(broker);
    }
  }
  return throttled;
}

void SetInterBrokerThrottle(Cluster& cluster, const ThrottledReplicas& replicas,
                            std::int64_t rate) {
  for (const auto& [name, topic] : replicas.topics) {
    AlterConfig(cluster, ConfigKind::kTopic, name,
                {ConfigToSet(kLeaderReplicas, Join(topic.leaders, ",")),
                 ConfigToSet(kFollowerReplicas, Join(topic.followers, ","))});
  }
  // Only a live broker can be configured, and replicas are often moved because theirs has failed.
  std::set<std::int32_t> brokers = cluster.NodeIds();
  std::erase_if(brokers, [&](std::int32_t broker) { return !replicas.brokers.contains(broker); });
  const std::string value = std::to_string(rate);
  AlterBrokerConfigs(cluster, brokers,
                     {ConfigToSet(kLeaderRate, value), ConfigToSet(kFollowerRate, value)});
  std::cout << "The inter-broker throttle limit was set to " << rate << " B/s\n";
}

void SetLogDirThrottle(Cluster& cluster, const LogDirAssignment& moves, std::int64_t rate) {
  std::set<std::int32_t> brokers;
  for (const auto& [replica, path] : moves) brokers.insert(replica.broker);
  AlterBrokerConfigs(cluster, brokers, {ConfigToSet(kLogDirRate, std::to_string(rate))});
  std::cout << "The replica-alter-dir throttle limit was set to " << rate << " B/s\n";
}

void ClearThrottles(Cluster& cluster, const ReassignmentFile& file) {
  // A missing broker or topic must not leave the others throttled.
  std::optional<Failure> first_failure;
  const auto clear = [&](ConfigKind kind, const std::string& name,
                         const std::vector<ConfigChange>& changes) {
    try {
      AlterConfig(cluster, kind, name, changes);
    } catch (const Failure& failure) {
      if (!first_failure) first_failure = failure;
    }
  };
  std::set<std::int32_t> brokers = cluster.NodeIds();
  for (const auto& [partition, ids] : file.replicas) brokers.insert(ids.begin(), ids.end());
  std::cout << "Clearing broker-level throttles on broker" << PluralSuffix(brokers) << " "
            << Join(brokers, ",") << "\n";
  for (const std::int32_t broker : brokers) {
    clear(
        ConfigKind::kBroker, std::to_string(broker),
        {ConfigToDelete(kLeaderRate), ConfigToDelete(kFollowerRate), ConfigToDelete(kLogDirRate)});
  }
  const std::vector<std::string> topics = file.Topics();
  std::cout << "Clearing topic-level throttles on topic" << PluralSuffix(topics) << " "
            << Join(topics, ",") << "\n";
  for (const std::string& topic : topics) {
    clear(ConfigKind::kTopic, topic,
          {ConfigToDelete(kLeaderReplicas), ConfigToDelete(kFollowerReplicas)});
  }
  if (first_failure) throw *first_failure;
}

}  // namespace gneiss::tools
