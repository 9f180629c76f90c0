// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/metadata_warnings.h"

#include <cstdint>

#include <glog/logging.h>

#include "server/base/text.h"
#include "server/config/config_schema.h"
#include "server/config/properties.h"
#include "server/metadata/default_replication.h"
#include "server/metadata/metadata_recovery.h"

namespace gneiss::server {
namespace {

std::string ReplicaAssignmentText(const TopicImage& topic) {
  return Join(topic.partitions, ",", [](const PartitionImage& partition) {
    return Join(partition.replicas, ":", [](BrokerId id) { return std::to_string(id.value()); });
  });
}

void AddLostTopicChanges(const MetadataImage& checkpoint, const MetadataImage& recovered,
                         std::vector<std::string>& lines) {
  for (const auto& [before, after] : ChangedTopics(recovered, checkpoint)) {
    if (after == nullptr) {
      lines.push_back("topic " + before->name + " did not exist");
    } else if (before == nullptr ||
               ReplicaAssignmentText(*before) != ReplicaAssignmentText(*after)) {
      lines.push_back("topic " + after->name + " had the id " + after->id.ToString() +
                      " and the replica assignment " + ReplicaAssignmentText(*after));
    }
  }
}

void AddLostConfigChanges(const MetadataImage& checkpoint, const MetadataImage& recovered,
                          std::vector<std::string>& lines) {
  for (const auto& [type, name] : ChangedConfigs(recovered, checkpoint)) {
    ConfigMap newer = checkpoint.Configs(type, name);
    ConfigMap older = recovered.Configs(type, name);
    older.erase(kRecoveryKey);
    newer.erase(kRecoveryKey);
    if (newer == older) continue;
    const bool is_broker = type == ConfigResourceType::kBroker;
    const std::string values = Join(newer, " ", [is_broker](const auto& config) {
      const bool is_secret = is_broker && IsSensitive(BrokerKeyOf(config.first));
      return config.first + "=" + (is_secret ? "(hidden)" : config.second);
    });
    lines.push_back((is_broker ? "broker " : "") + (name.empty() ? "<default>" : name) +
                    " had the configs {" + values + "}");
  }
}

bool HaveSameAcls(const AclTable& a, const AclTable& b) {
  bool are_same = a.size() == b.size();
  a.VisitAll([&](const AclResource& resource, const auto& entries) {
    for (const AclTable::Entry& entry : entries)
      are_same = are_same && b.Contains(resource, entry.rule);
  });
  return are_same;
}

}  // namespace

std::vector<std::string> ChangesLostInRecovery(const MetadataImage& checkpoint,
                                               Offset checkpoint_offset,
                                               const MetadataImage& recovered) {
  const std::optional<Offset> end = RecoveredEndOffset(recovered);
  if (!end || checkpoint_offset < *end || RecoveredEndOffset(checkpoint) == end) return {};
  return MetadataDifferences(checkpoint, recovered);
}

std::vector<std::string> MetadataDifferences(const MetadataImage& checkpoint,
                                             const MetadataImage& recovered) {
  std::vector<std::string> lines;
  AddLostTopicChanges(checkpoint, recovered, lines);
  AddLostConfigChanges(checkpoint, recovered, lines);
  if (!HaveSameAcls(checkpoint.acls(), recovered.acls())) lines.emplace_back("the ACLs differed");
  if (checkpoint.scram_credentials() != recovered.scram_credentials())
    lines.emplace_back("the SCRAM users differed");
  if (checkpoint.client_quotas() != recovered.client_quotas())
    lines.emplace_back("the client quotas differed");
  return lines;
}

void WarnOfClusterConfigs(const BrokerConfig& config, const MetadataImage& before,
                          const MetadataImage& after) {
  LOG_IF(WARNING, IsInRecovery(after) && !IsInRecovery(before)) << kRecoveryNotice;
  LOG_IF(INFO, IsInRecovery(before) && !IsInRecovery(after))
      << "the recovery has ended: retention and log compaction resume";
  const auto min_isr_in = [](const ConfigMap& values) {
    return ParseNumber<std::int32_t>(Properties(values).Text("min.insync.replicas", ""));
  };
  const auto in_force = min_isr_in(after.Configs(ConfigResourceType::kBroker, ""));
  if (!in_force || in_force == min_isr_in(before.Configs(ConfigResourceType::kBroker, ""))) return;
  const auto in_file = min_isr_in(config.static_values);
  LOG_IF(WARNING, in_file > in_force && MinIsrSource(after) == kMinIsrOfOperator)
      << "min.insync.replicas=" << *in_file
      << " in this node's settings has no effect: the cluster-wide value is " << *in_force
      << ". Run kafka-configs --entity-type brokers --entity-default --alter --add-config "
         "min.insync.replicas="
      << *in_file;
}

}  // namespace gneiss::server
