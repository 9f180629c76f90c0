// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "protocol/base/uuid.h"
#include "server/metadata/cluster_state.h"
#include "server/net/client/calls/list_offsets.h"
#include "server/tools/cluster.h"
#include "server/tools/failure.h"

namespace gneiss::tools {

// What several tools ask of a cluster about topics, partitions and offsets.

using TopicPartition = health::PartitionName;

struct Partition {
  std::int32_t index = 0;
  std::int32_t leader = -1;
  std::vector<std::int32_t> replicas;
  std::vector<std::int32_t> isr;
  // Eligible leader replicas. Nothing: the broker does not tell.
  std::optional<std::vector<std::int32_t>> elr;
  std::optional<std::vector<std::int32_t>> last_known_elr;
};

struct Topic {
  std::string name;
  Uuid id;
  bool internal = false;
  std::vector<Partition> partitions;  // by index
};

// All topics by name. Eligible leader replicas are left out.
std::vector<Topic> ListTopics(Cluster& cluster);

// The named ones, in their order; throws if one does not exist. `partitions_max` bounds an answer.
std::vector<Topic> DescribeTopics(Cluster& cluster, const std::vector<std::string>& names,
                                  std::int32_t partitions_max = 2000);

void DeleteTopics(Cluster& cluster, const std::vector<std::string>& names);

// Those of `partitions` that exist.
std::vector<TopicPartition> Existing(Cluster& cluster,
                                     const std::vector<TopicPartition>& partitions);

// Throws a retriable failure while a partition of a coordinator's topic has no leader: no broker
// would list its groups or transactions. A caller who may not describe the topic cannot tell.
void RequireAllCoordinators(Cluster& cluster, const std::string& topic);

using client::kEarliest;
using client::kLatest;

template <class T>
using PerPartition = std::map<TopicPartition, std::variant<T, Failure>>;

// What a call begins with: nothing exists until the cluster says that it does.
template <class T>
PerPartition<T> NotFound(const std::vector<TopicPartition>& partitions) {
  PerPartition<T> results;
  for (const TopicPartition& partition : partitions) {
    results.emplace(partition, Failure::Of(ToWire(protocol::ErrorCode::kUnknownTopicOrPartition)));
  }
  return results;
}

// Notes what a broker answered for a partition; throws if it is not the leader, like FindLeaders.
template <class T>
void Put(PerPartition<T>& results, TopicPartition partition, std::int16_t error_code, T value) {
  if (error_code == ToWire(protocol::ErrorCode::kNone)) {
    results.insert_or_assign(std::move(partition), std::move(value));
    return;
  }
  Failure failure = Failure::Of(error_code);
  using enum protocol::ErrorCode;
  if (client::IsOneOf(failure.code(), {kLeaderNotAvailable, kNotLeaderOrFollower})) throw failure;
  results.insert_or_assign(std::move(partition), std::move(failure));
}

// Repeats `attempt(pending)` for the partitions whose results are retriable failures. When the time
// is up they keep those, and the others their values. Throws if no attempt has returned.
template <class Attempt>
auto RetryPartitions(Cluster& cluster, std::vector<TopicPartition> pending, Attempt attempt) {
  decltype(attempt(pending)) results;
  try {
    cluster.Retry([&] {
      for (auto& [partition, result] : attempt(pending))
        results.insert_or_assign(partition, std::move(result));
      std::erase_if(pending, [&](const TopicPartition& partition) {
        const Failure* failure = std::get_if<Failure>(&results.at(partition));
        return failure == nullptr || !IsRetriableForAdmin(failure->code());
      });
      if (!pending.empty()) throw Failure(std::get<Failure>(results.at(pending.front())));
    });
  } catch (const Failure&) {
    if (results.empty()) throw;
  }
  return results;
}

using ByTopic = std::map<std::string, std::vector<std::int32_t>>;  // partitions
ByTopic GroupByTopic(const std::vector<TopicPartition>& partitions);

// Those that exist, by the broker that leads them. Throws if one has no leader yet.
std::map<std::int32_t, ByTopic> FindLeaders(Cluster& cluster,
                                            const std::vector<TopicPartition>& partitions);

// The first offset at or after a time; -1 if there is none.
PerPartition<std::int64_t> ListOffsets(Cluster& cluster,
                                       const std::vector<TopicPartition>& partitions,
                                       std::int64_t time);

// Deletes the records before the given offsets (-1: all), and returns where the logs begin now.
PerPartition<std::int64_t> DeleteRecords(Cluster& cluster,
                                         const std::map<TopicPartition, std::int64_t>& offsets);

// The values; throws the first failure.
template <class T>
std::map<TopicPartition, T> AllOf(const PerPartition<T>& results) {
  std::map<TopicPartition, T> values;
  for (const auto& [partition, result] : results) {
    if (const Failure* failure = std::get_if<Failure>(&result)) throw *failure;
    values.emplace(partition, std::get<T>(result));
  }
  return values;
}

template <class T>
bool AnyFailed(const PerPartition<T>& results) {
  return std::ranges::any_of(
      results, [](const auto& result) { return std::holds_alternative<Failure>(result.second); });
}

}  // namespace gneiss::tools
