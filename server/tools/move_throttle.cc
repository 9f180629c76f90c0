// SPDX-License-Identifier: Apache-2.0
#include "server/tools/move_throttle.h"

#include <iostream>

#include "server/tools/config_calls.h"
#include "server/tools/lists.h"
#include "server/tools/options.h"

namespace gneiss::tools {
namespace {

bool IsMarked(std::string_view replica) {
  return replica.starts_with('0') && !replica.starts_with("0:");
}

ConfigChange WithMarked(const std::string& key, const Settings& configs,
                        const std::set<std::string>& replicas) {
  std::vector<std::string> list;
  for (const std::string_view replica : Split(configs.at(key), ',')) {
    if (Trim(replica) == "*") return ConfigToSet(key, "*");
    if (!replica.empty() && !IsMarked(replica)) list.emplace_back(replica);
  }
  for (const std::string& replica : replicas) list.push_back("0" + replica);
  return list.empty() ? ConfigToDelete(key) : ConfigToSet(key, Join(list, ","));
}

}  // namespace

std::set<TopicPartition> MoveThrottle::Adopt() {
  std::set<TopicPartition> partitions;
  for (const auto& [topic, configs] :
       DescribeTopicConfigs(cluster_, ListConfigured(cluster_, ConfigKind::kTopic),
                            {kLeaderReplicas, kFollowerReplicas})) {
    for (const auto& [key, list] : configs) {
      for (const std::string_view replica : Split(list, ',')) {
        if (!IsMarked(replica)) continue;
        topics_.insert(topic);
        partitions.insert({topic, ParseIntOrThrow(Split(replica, ':').front())});
      }
    }
  }
  return partitions;
}

void MoveThrottle::SetReplicas(const ThrottledReplicas& replicas) {
  auto wanted = replicas.topics;
  for (const auto& [topic, lists] : wanted) topics_.insert(topic);
  std::map<std::string, std::vector<ConfigChange>> changes;
  for (const auto& [topic, configs] : DescribeTopicConfigs(
           cluster_, {topics_.begin(), topics_.end()}, {kLeaderReplicas, kFollowerReplicas})) {
    changes[topic] = {WithMarked(kLeaderReplicas, configs, wanted[topic].leaders),
                      WithMarked(kFollowerReplicas, configs, wanted[topic].followers)};
  }
  AlterTopicConfigs(cluster_, changes);
  std::erase_if(topics_, [&](const auto& topic) { return !replicas.topics.contains(topic); });
}

MoveThrottle::RateOwner MoveThrottle::OwnerOfRate(std::int32_t broker) {
  if (rated_.contains(broker)) return RateOwner::kThisTool;
  std::map<std::string, std::int64_t> rates;
  for (const ConfigEntry& entry :
       DescribeConfig(cluster_, ConfigKind::kBroker, std::to_string(broker), Synonyms::kWithout)) {
    const bool is_set = ConfigSource{entry.config_source} != ConfigSource::kDefault;
    if (is_set && (entry.name == kLeaderRate || entry.name == kFollowerRate))
      rates[entry.name] = ParseLong(entry.value.value_or("")).value_or(0);
  }
  if (rates.empty()) return RateOwner::kNobody;
  const bool is_marked = rates.size() == 2 && rates[kFollowerRate] - 1 == rates[kLeaderRate];
  return is_marked ? RateOwner::kThisTool : RateOwner::kOther;
}

// Only a broker itself takes its configs. Each retry looks up which ones are still unfenced.
void MoveThrottle::SetRates() {
  cluster_.Retry([&] {
    for (const std::int32_t broker : cluster_.NodeIds()) {
      if (visited_.contains(broker)) continue;
      if (OwnerOfRate(broker) == RateOwner::kOther) {
        std::cout << "Broker " << broker << " keeps the throttled rates that it already has.\n";
      } else {
        rated_.insert(broker);
        AlterConfig(cluster_, ConfigKind::kBroker, std::to_string(broker),
                    {ConfigToSet(kLeaderRate, std::to_string(rate_)),
                     ConfigToSet(kFollowerRate, std::to_string(rate_ + 1))});
      }
      visited_.insert(broker);
    }
  });
}

void MoveThrottle::Remove() {
  visited_.clear();
  cluster_.Retry({cluster_.call_time()}, [&] {
    SetReplicas({});
    for (const std::int32_t broker : cluster_.NodeIds()) {
      if (OwnerOfRate(broker) != RateOwner::kThisTool) continue;
      AlterConfig(cluster_, ConfigKind::kBroker, std::to_string(broker),
                  {ConfigToDelete(kLeaderRate), ConfigToDelete(kFollowerRate)});
      rated_.erase(broker);
    }
  });
  for (const std::int32_t broker : std::exchange(rated_, {})) {
    std::cout << "Broker " << broker
              << " is down. Its throttled rates apply to no replica; a later run removes them.\n";
  }
}

}  // namespace gneiss::tools
