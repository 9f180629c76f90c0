// SPDX-License-Identifier: Apache-2.0
#include "server/tools/reassignment_calls.h"

#include "protocol/base/topic_entry.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/alter_replica_log_dirs.h"
#include "protocol/messages/describe_log_dirs.h"

namespace gneiss::tools {
namespace {

void AddLogDirs(std::int32_t broker, const protocol::DescribeLogDirsResponse& response,
                std::map<ReplicaOnBroker, ReplicaLogDirs>& replicas) {
  for (const auto& directory : response.results) {
    for (const auto& topic : directory.topics) {
      for (const auto& log : topic.partitions) {
        const auto replica = replicas.find({broker, {topic.name, log.partition_index}});
        if (replica == replicas.end()) continue;
        (log.is_future_key ? replica->second.future : replica->second.current) = directory.log_dir;
        if (!log.is_future_key) replica->second.bytes = log.partition_size;
      }
    }
  }
}

protocol::AlterReplicaLogDirsRequest LogDirMoveRequest(
    const std::map<std::string, ByTopic>& directories) {
  protocol::AlterReplicaLogDirsRequest request;
  for (const auto& [path, topics] : directories) {
    auto& directory = request.dirs.emplace_back();
    directory.path = path;
    for (const auto& [name, indexes] : topics) directory.topics.push_back({name, indexes});
  }
  return request;
}

}  // namespace

ReplicaAssignment CurrentAssignment(Cluster& cluster, const std::vector<std::string>& topics) {
  ReplicaAssignment assignment;
  for (const auto& topic : cluster.Metadata(topics).topics) {
    if (topic.error_code == ToWire(protocol::ErrorCode::kUnknownTopicOrPartition)) continue;
    Check(topic.error_code);
    for (const auto& partition : topic.partitions) {
      assignment[{topic.name.value_or(""), partition.partition_index}] = partition.replica_nodes;
    }
  }
  return assignment;
}

Reassignments ListReassignments(Cluster& cluster,
                                const std::optional<std::vector<TopicPartition>>& partitions) {
  protocol::ListPartitionReassignmentsRequest request;
  request.timeout_ms = cluster.timeout_ms();
  if (partitions) {
    request.topics.emplace();
    for (const auto& [name, indexes] : GroupByTopic(*partitions)) {
      request.topics->push_back({name, indexes});
    }
  }
  const auto response =
      cluster.CallController<protocol::ListPartitionReassignmentsResponse>(request);
  Reassignments found;
  for (const auto& topic : response.topics) {
    for (const Reassignment& partition : topic.partitions) {
      found[{topic.name, partition.partition_index}] = partition;
    }
  }
  return found;
}

std::map<TopicPartition, Failure> AlterReassignments(Cluster& cluster,
                                                     const ReplicaAssignment& targets,
                                                     ReplicationFactorChange change) {
  protocol::AlterPartitionReassignmentsRequest request;
  request.timeout_ms = cluster.timeout_ms();
  request.allow_replication_factor_change = change == ReplicationFactorChange::kAllow;
  for (const auto& [partition, replicas] : targets) {
    auto& target = EntryFor(request.topics, partition.topic).partitions.emplace_back();
    target.partition_index = partition.partition;
    if (!replicas.empty()) target.replicas = replicas;
  }
  std::map<TopicPartition, Failure> refused;
  try {
    const auto response =
        cluster.CallController<protocol::AlterPartitionReassignmentsResponse>(request);
    for (const auto& topic : response.responses) {
      for (const auto& result : topic.partitions) {
        if (result.error_code == ToWire(protocol::ErrorCode::kNone)) continue;
        refused.emplace(TopicPartition{topic.name, result.partition_index},
                        Failure::Of(result.error_code, result.error_message));
      }
    }
  } catch (const Failure& failure) {
    for (const auto& [partition, replicas] : targets) refused.emplace(partition, failure);
  }
  return refused;
}

std::map<ReplicaOnBroker, ReplicaLogDirs> DescribeReplicaLogDirs(
    Cluster& cluster, const std::vector<ReplicaOnBroker>& replicas) {
  std::map<ReplicaOnBroker, ReplicaLogDirs> found;
  std::map<std::int32_t, ByTopic> by_broker;
  for (const ReplicaOnBroker& replica : replicas) {
    found.try_emplace(replica);
    by_broker[replica.broker][replica.partition.topic].push_back(replica.partition.partition);
  }
  for (const auto& [broker, topics] : by_broker) {
    protocol::DescribeLogDirsRequest request;
    request.topics.emplace();
    for (const auto& [name, indexes] : topics) request.topics->push_back({name, indexes});
    const auto response = cluster.Call<protocol::DescribeLogDirsResponse>(request, broker);
    Check(response.error_code);
    AddLogDirs(broker, response, found);
  }
  return found;
}

std::set<ReplicaOnBroker> AlterReplicaLogDirs(Cluster& cluster, const LogDirAssignment& targets) {
  std::map<std::int32_t, std::map<std::string, ByTopic>> by_broker;
  for (const auto& [replica, path] : targets) {
    by_broker[replica.broker][path][replica.partition.topic].push_back(replica.partition.partition);
  }
  std::set<ReplicaOnBroker> started;
  for (const auto& [broker, directories] : by_broker) {
    const auto response =
        cluster.Call<protocol::AlterReplicaLogDirsResponse>(LogDirMoveRequest(directories), broker);
    for (const auto& topic : response.results) {
      for (const auto& result : topic.partitions) {
        const ReplicaOnBroker replica{broker, {topic.topic_name, result.partition_index}};
        if (result.error_code == ToWire(protocol::ErrorCode::kReplicaNotAvailable)) continue;
        if (result.error_code != ToWire(protocol::ErrorCode::kNone)) {
          throw CommandFailed("Failed to alter dir for " + replica.ToString())
              .CausedBy(Failure::Of(result.error_code));
        }
        if (targets.contains(replica)) started.insert(replica);
      }
    }
  }
  return started;
}

}  // namespace gneiss::tools
