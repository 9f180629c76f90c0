// SPDX-License-Identifier: Apache-2.0
#include "server/tools/cluster_state.h"

#include <chrono>

#include "protocol/endpoint_types.h"
#include "protocol/messages/describe_log_dirs.h"
#include "protocol/messages/gneiss/list_damaged_replicas.h"
#include "protocol/messages/list_config_resources.h"
#include "server/metadata/default_replication.h"
#include "server/tools/acl_calls.h"
#include "server/tools/cluster_calls.h"
#include "server/tools/config_calls.h"
#include "server/tools/controller_log.h"
#include "server/tools/reassignment_calls.h"

namespace gneiss::tools {
namespace {

// Long enough to replace a connection that has closed since the last call.
constexpr std::chrono::milliseconds kReconnectTime{200};
// Kafka's voters fetch twice a second.
constexpr std::chrono::seconds kVoterSilenceMax{2};

// Metadata for a name is denied even if there is no such topic. So if it is allowed for a name of
// each ACL pattern, and for one that has no ACL, then no topic is hidden.
void RequireNoHiddenTopics(Cluster& cluster) {
  const std::string unused = "gneiss-acl-check";
  std::vector<std::string> names{unused};
  try {
    for (const auto& [resource, entries] : DescribeAcls(cluster, std::nullopt)) {
      if (resource.type != AclResourceType::kTopic || resource.name == "*") continue;
      names.push_back(resource.name + (resource.pattern == AclPatternType::kLiteral ? "" : unused));
    }
  } catch (const Failure& failure) {
    if (failure.code() != protocol::ErrorCode::kSecurityDisabled) throw;
  }
  for (const auto& topic : cluster.Metadata(names).topics) {
    if (topic.error_code == ToWire(protocol::ErrorCode::kTopicAuthorizationFailed))
      Check(topic.error_code, "ACLs may hide a topic. This needs Describe on all topics.");
  }
}

// Unlike Metadata, ListConfigResources includes the topics that the client may not describe. It
// needs Kafka 4.1, and DescribeConfigs on the cluster.
std::vector<std::string> AllTopicNames(Cluster& cluster) {
  try {
    if (cluster.Serves(protocol::ListConfigResourcesRequest::kApiKey, 1))
      return ListConfigured(cluster, ConfigKind::kTopic);
  } catch (const Failure& failure) {
    if (failure.code() != protocol::ErrorCode::kClusterAuthorizationFailed) throw;
  }
  RequireNoHiddenTopics(cluster);
  std::vector<std::string> names;
  for (const auto& topic : cluster.Metadata(std::nullopt).topics)
    names.push_back(topic.name.value_or(""));
  return names;
}

std::map<TopicPartition, PartitionState> ReadReplicas(Cluster& cluster,
                                                      const std::vector<std::string>& topics) {
  std::map<TopicPartition, PartitionState> partitions;
  for (const auto& topic : cluster.Metadata(topics).topics) {
    const std::string name = topic.name.value_or("");
    if (topic.error_code == ToWire(protocol::ErrorCode::kUnknownTopicOrPartition)) continue;
    Check(topic.error_code, "Cannot describe topic " + name + ".");
    for (const auto& one : topic.partitions) {
      partitions[{name, one.partition_index}] = {
          .leader = one.leader_id, .replicas = one.replica_nodes, .isr = one.isr_nodes};
    }
  }
  return partitions;
}

void AddLogDir(const protocol::DescribeLogDirsResponse::DescribeLogDirsResult& directory,
               std::int32_t id, ClusterState& state) {
  BrokerState& broker = state.brokers.at(id);
  const std::int64_t excess = health::ExcessBytes(directory.total_bytes, directory.usable_bytes);
  const bool is_full = excess > 0;
  broker.excess_bytes += excess;
  if (directory.error_code != 0) broker.offline_dirs.push_back(directory.log_dir);
  if (directory.error_code != 0 || directory.is_cordoned) {
    broker.free_bytes = broker.free_bytes.value_or(0);
  } else if (directory.usable_bytes >= 0) {
    broker.free_bytes = broker.free_bytes.value_or(0) + directory.usable_bytes;
    broker.reserved_bytes =
        broker.reserved_bytes.value_or(0) + health::ReservedBytes(directory.total_bytes);
  }
  for (const auto& topic : directory.topics) {
    for (const auto& log : topic.partitions) {
      broker.bytes += log.partition_size;
      const auto found = state.partitions.find({topic.name, log.partition_index});
      if (found == state.partitions.end()) continue;
      found->second.bytes = std::max(found->second.bytes.value_or(0), log.partition_size);
      if (is_full && !log.is_future_key) found->second.full.push_back(id);
    }
  }
}

void ReadLogDirs(Cluster& cluster, std::int32_t id, ClusterState& state) {
  BrokerState& broker = state.brokers.at(id);
  protocol::DescribeLogDirsRequest request;
  request.topics.reset();
  try {
    const auto response = cluster.Retry({kReconnectTime}, [&] {
      return cluster.Call<protocol::DescribeLogDirsResponse>(request, id);
    });
    Check(response.error_code);
    broker.is_cordoned =
        std::ranges::all_of(response.results, [](const auto& one) { return one.is_cordoned; });
    for (const auto& directory : response.results) AddLogDir(directory, id, state);
    ReadDamage(cluster, id, state.partitions);
  } catch (const Failure& failure) {
    if (!IsTransient(failure)) throw;
    broker.liveness = Liveness::kUnreachable;
  }
}

// False if that is unknown, too.
bool IsConfirmedRemovable(Cluster& cluster, std::int32_t broker) {
  protocol::DescribeClusterRequest request;
  if (!cluster.Serves(protocol::DescribeClusterRequest::kApiKey, 1)) return false;
  request.endpoint_type = protocol::kRemovableBrokerEndpoints;
  const auto response = cluster.Call<protocol::DescribeClusterResponse>(request);
  NodeSet removable;
  for (const auto& node : response.brokers) removable.insert(node.broker_id);
  if (response.endpoint_type != request.endpoint_type || !removable.contains(broker)) return false;
  if (cluster.is_of_controllers()) return true;
  // A broker that has just died is still in its ISRs. This throws until it is fenced.
  for (const auto& node : DescribeCluster(cluster, Endpoints::kBrokers, false).brokers) {
    if (!removable.contains(node.broker_id))
      cluster.Call<protocol::DescribeClusterResponse>(protocol::DescribeClusterRequest(),
                                                      node.broker_id);
  }
  return true;
}

}  // namespace

void ReadDamage(Cluster& cluster, std::int32_t broker,
                std::map<TopicPartition, PartitionState>& partitions) {
  using Request = protocol::ListDamagedReplicasRequest;
  using Response = protocol::ListDamagedReplicasResponse;
  const Response response = cluster.Retry({kReconnectTime}, [&] {
    if (!cluster.Serves(Request::kApiKey, 0, broker)) return Response();
    return cluster.Call<Response>(Request(), broker);
  });
  Check(response.error_code);
  health::NoteDamage(broker, response.replicas, partitions);
}

std::map<TopicPartition, PartitionState> ReadPartitions(Cluster& cluster,
                                                        const std::vector<std::string>& topics) {
  const auto configs =
      DescribeTopicConfigs(cluster, topics, {"min.insync.replicas", server::kReplicationConfig});
  auto partitions = ReadReplicas(cluster, topics);
  std::erase_if(partitions, [&](const auto& one) { return !configs.contains(one.first.topic); });
  for (auto& [name, partition] : partitions) {
    partition.min_isr =
        static_cast<std::size_t>(ParseIntOrThrow(configs.at(name.topic).at("min.insync.replicas")));
    const Settings& of_topic = configs.at(name.topic);
    if (const auto mode = of_topic.find(server::kReplicationConfig); mode != of_topic.end())
      partition.replication = mode->second;
  }
  return partitions;
}

ClusterState ReadReplicasOn(Cluster& cluster, std::int32_t broker) {
  ClusterState state;
  try {
    state.partitions = cluster.is_of_controllers() ? ReadPartitionsFromLog(cluster)
                                                   : ReadReplicas(cluster, AllTopicNames(cluster));
  } catch (const Failure& failure) {
    const bool is_denied = failure.code() == protocol::ErrorCode::kTopicAuthorizationFailed ||
                           failure.code() == protocol::ErrorCode::kClusterAuthorizationFailed;
    if (!is_denied || !IsConfirmedRemovable(cluster, broker)) throw;
  }
  std::erase_if(state.partitions,
                [&](const auto& one) { return !HasReplica(one.second.replicas, broker); });
  for (const auto& [name, partition] : state.partitions) {
    for (const std::int32_t id : partition.isr) state.brokers[id].liveness = Liveness::kUp;
  }
  for (const auto& [id, other] : state.brokers) {
    if (id != broker && !cluster.is_of_controllers()) ReadLogDirs(cluster, id, state);
  }
  return state;
}

ClusterState ReadClusterState(Cluster& cluster, const std::vector<std::string>& topics) {
  if (!cluster.Serves(protocol::ListConfigResourcesRequest::kApiKey, 1))
    throw CommandFailed("This needs brokers of Kafka 4.1 or later.");
  // A broker that is cut off from the controllers, and so has old metadata, fails here.
  const Reassignments moving = ListReassignments(cluster, std::nullopt);
  ClusterState state{
      {}, ReadPartitions(cluster, topics.empty() ? AllTopicNames(cluster) : topics), moving.size()};
  for (auto& [name, partition] : state.partitions) {
    if (moving.contains(name)) partition.adding = moving.at(name).adding_replicas;
    for (const std::int32_t id : partition.replicas) state.brokers.try_emplace(id);
  }
  for (const auto& node : DescribeCluster(cluster, Endpoints::kBrokers, true).brokers) {
    state.brokers[node.broker_id] = {node.is_fenced ? Liveness::kFenced : Liveness::kUp,
                                     node.rack.value_or("")};
    if (!node.is_fenced) ReadLogDirs(cluster, node.broker_id, state);
  }
  return state;
}

// A voter that has just stopped still has a recent timestamp, so this waits for a newer one.
ControllerQuorum ReadControllerQuorum(Cluster& cluster) {
  const auto describe = [&] {
    try {
      return DescribeQuorum(cluster).topics.front().partitions.front();
    } catch (const Failure& failure) {
      if (!IsRetriable(failure.code())) throw;
      throw Failure::NoResponse("No active controller responds. Is a majority of the voters up?");
    }
  };
  const auto first = describe();
  std::int64_t began = -1;
  for (const auto& voter : first.current_voters)
    began = std::max(began, voter.last_fetch_timestamp);
  const TimePoint deadline = Clock::System().Now() + kVoterSilenceMax;
  Backoff backoff(std::chrono::milliseconds(50), std::chrono::milliseconds(200));
  for (auto now = first;; now = describe()) {
    ControllerQuorum quorum{.leader = now.leader_id, .caught_up = {now.leader_id}};
    for (const auto& observer : now.observers) quorum.observers.insert(observer.replica_id);
    for (const auto& voter : now.current_voters) {
      quorum.voters.insert(voter.replica_id);
      if (voter.last_fetch_timestamp > began && voter.log_end_offset >= first.high_watermark)
        quorum.caught_up.insert(voter.replica_id);
    }
    if (quorum.caught_up == quorum.voters || !backoff.Sleep(deadline)) return quorum;
  }
}

}  // namespace gneiss::tools
