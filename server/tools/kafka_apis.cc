// SPDX-License-Identifier: Apache-2.0
#include "server/tools/kafka_apis.h"

#include <algorithm>
#include <map>
#include <optional>
#include <span>

namespace gneiss::tools {
namespace {

enum class Who { kClients, kBrokers };

struct Api {
  std::string_view name;
  std::int16_t oldest;
  std::int16_t latest;
  Who who;
};

// What the tools of Kafka 4.4 speak; the place is the API's key. Clients use all but the brokers'
// own.
constexpr Api kApis[] = {
    {"Produce", 3, 13, Who::kClients},
    {"Fetch", 4, 18, Who::kClients},
    {"ListOffsets", 1, 11, Who::kClients},
    {"Metadata", 0, 13, Who::kClients},
    {"LeaderAndIsr", 0, -1, Who::kBrokers},
    {"StopReplica", 0, -1, Who::kBrokers},
    {"UpdateMetadata", 0, -1, Who::kBrokers},
    {"ControlledShutdown", 0, -1, Who::kBrokers},
    {"OffsetCommit", 2, 10, Who::kClients},
    {"OffsetFetch", 1, 10, Who::kClients},
    {"FindCoordinator", 0, 6, Who::kClients},
    {"JoinGroup", 0, 9, Who::kClients},
    {"Heartbeat", 0, 4, Who::kClients},
    {"LeaveGroup", 0, 5, Who::kClients},
    {"SyncGroup", 0, 5, Who::kClients},
    {"DescribeGroups", 0, 6, Who::kClients},
    {"ListGroups", 0, 5, Who::kClients},
    {"SaslHandshake", 0, 1, Who::kClients},
    {"ApiVersions", 0, 5, Who::kClients},
    {"CreateTopics", 2, 7, Who::kClients},
    {"DeleteTopics", 1, 6, Who::kClients},
    {"DeleteRecords", 0, 2, Who::kClients},
    {"InitProducerId", 0, 6, Who::kClients},
    {"OffsetForLeaderEpoch", 2, 4, Who::kClients},
    {"AddPartitionsToTxn", 0, 5, Who::kClients},
    {"AddOffsetsToTxn", 0, 4, Who::kClients},
    {"EndTxn", 0, 5, Who::kClients},
    {"WriteTxnMarkers", 1, 2, Who::kClients},
    {"TxnOffsetCommit", 0, 6, Who::kClients},
    {"DescribeAcls", 1, 3, Who::kClients},
    {"CreateAcls", 1, 3, Who::kClients},
    {"DeleteAcls", 1, 3, Who::kClients},
    {"DescribeConfigs", 1, 4, Who::kClients},
    {"AlterConfigs", 0, 2, Who::kClients},
    {"AlterReplicaLogDirs", 1, 2, Who::kClients},
    {"DescribeLogDirs", 1, 5, Who::kClients},
    {"SaslAuthenticate", 0, 2, Who::kClients},
    {"CreatePartitions", 0, 3, Who::kClients},
    {"CreateDelegationToken", 1, 3, Who::kClients},
    {"RenewDelegationToken", 1, 2, Who::kClients},
    {"ExpireDelegationToken", 1, 2, Who::kClients},
    {"DescribeDelegationToken", 1, 3, Who::kClients},
    {"DeleteGroups", 0, 3, Who::kClients},
    {"ElectLeaders", 0, 2, Who::kClients},
    {"IncrementalAlterConfigs", 0, 1, Who::kClients},
    {"AlterPartitionReassignments", 0, 1, Who::kClients},
    {"ListPartitionReassignments", 0, 0, Who::kClients},
    {"OffsetDelete", 0, 0, Who::kClients},
    {"DescribeClientQuotas", 0, 1, Who::kClients},
    {"AlterClientQuotas", 0, 1, Who::kClients},
    {"DescribeUserScramCredentials", 0, 0, Who::kClients},
    {"AlterUserScramCredentials", 0, 0, Who::kClients},
    {"Vote", 0, 2, Who::kBrokers},
    {"BeginQuorumEpoch", 0, 1, Who::kBrokers},
    {"EndQuorumEpoch", 0, 1, Who::kBrokers},
    {"DescribeQuorum", 0, 2, Who::kClients},
    {"AlterPartition", 2, 3, Who::kBrokers},
    {"UpdateFeatures", 0, 2, Who::kClients},
    {"Envelope", 0, 0, Who::kBrokers},
    {"FetchSnapshot", 0, 1, Who::kBrokers},
    {"DescribeCluster", 0, 2, Who::kClients},
    {"DescribeProducers", 0, 0, Who::kClients},
    {"BrokerRegistration", 0, 4, Who::kBrokers},
    {"BrokerHeartbeat", 0, 2, Who::kBrokers},
    {"UnregisterBroker", 0, 0, Who::kClients},
    {"DescribeTransactions", 0, 0, Who::kClients},
    {"ListTransactions", 0, 2, Who::kClients},
    {"AllocateProducerIds", 0, 0, Who::kBrokers},
    {"ConsumerGroupHeartbeat", 0, 1, Who::kClients},
    {"ConsumerGroupDescribe", 0, 1, Who::kClients},
    {"ControllerRegistration", 0, 0, Who::kBrokers},
    {"GetTelemetrySubscriptions", 0, 0, Who::kClients},
    {"PushTelemetry", 0, 0, Who::kClients},
    {"AssignReplicasToDirs", 0, 0, Who::kBrokers},
    {"ListConfigResources", 0, 1, Who::kClients},
    {"DescribeTopicPartitions", 0, 0, Who::kClients},
    {"ShareGroupHeartbeat", 1, 1, Who::kClients},
    {"ShareGroupDescribe", 1, 1, Who::kClients},
    {"ShareFetch", 1, 2, Who::kClients},
    {"ShareAcknowledge", 1, 2, Who::kClients},
    {"AddRaftVoter", 0, 1, Who::kClients},
    {"RemoveRaftVoter", 0, 0, Who::kClients},
    {"UpdateRaftVoter", 0, 0, Who::kBrokers},
    {"InitializeShareGroupState", 0, 0, Who::kClients},
    {"ReadShareGroupState", 0, 0, Who::kClients},
    {"WriteShareGroupState", 0, 1, Who::kClients},
    {"DeleteShareGroupState", 0, 0, Who::kClients},
    {"ReadShareGroupStateSummary", 0, 1, Who::kClients},
    {"StreamsGroupHeartbeat", 0, 1, Who::kClients},
    {"StreamsGroupDescribe", 0, 1, Who::kClients},
    {"DescribeShareGroupOffsets", 0, 1, Who::kClients},
    {"AlterShareGroupOffsets", 0, 0, Who::kClients},
    {"DeleteShareGroupOffsets", 0, 0, Who::kClients},
    {"StreamsGroupTopologyDescriptionUpdate", 0, 0, Who::kClients},
    {"UnregisterController", 0, 0, Who::kClients},
};

std::string Describe(const Cluster::Versions& served) {
  const auto key = static_cast<std::size_t>(served.api_key);
  const Api* api = key < std::size(kApis) ? &kApis[key] : nullptr;
  std::string text(api == nullptr ? "UNKNOWN" : api->name);
  text += "(" + std::to_string(served.api_key) + "): " + std::to_string(served.min_version);
  if (served.min_version != served.max_version) text += " to " + std::to_string(served.max_version);
  if (api == nullptr) return text;
  if (api->latest < served.min_version) return text + " [unusable: node too new]";
  if (served.max_version < api->oldest) return text + " [unusable: node too old]";
  return text + " [usable: " + std::to_string(std::min(api->latest, served.max_version)) + "]";
}

}  // namespace

std::string ApiVersionsText(std::span<const Cluster::Versions> versions) {
  std::map<std::int16_t, std::string> lines;
  for (const Cluster::Versions& served : versions) lines[served.api_key] = Describe(served);
  for (std::int16_t key = 0; const Api& api : kApis) {
    if (api.who == Who::kClients) {
      lines.try_emplace(key, std::string(api.name) + "(" + std::to_string(key) + "): UNSUPPORTED");
    }
    ++key;
  }
  std::string text;
  for (const auto& [key, line] : lines) text += (text.empty() ? "(\n\t" : ",\n\t") + line;
  return text + "\n)";
}

}  // namespace gneiss::tools
