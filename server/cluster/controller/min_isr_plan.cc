// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/min_isr_plan.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "server/base/internal_topic_names.h"
#include "server/cluster/controller/features.h"
#include "server/config/config_schema.h"
#include "server/config/replication_defaults.h"
#include "server/metadata/default_replication.h"

namespace gneiss::server {
namespace {

struct ClusterMinIsr {
  std::int64_t value = 0;  // 0: none is stored
  std::string source{};
  bool operator==(const ClusterMinIsr&) const = default;
};

// 0 if no file has one. Nothing: a node that may lead or control does not know the default.
std::optional<std::int64_t> HighestStatedMinIsr(const MetadataImage& image,
                                                const PlanContext& context) {
  std::int16_t highest = DefaultReplicationFeature(context.config).max;
  for (const BrokerId id : context.voters) {
    if (id == context.config.node_id) continue;
    const auto voter = image.controllers().find(id);
    if (voter == image.controllers().end()) return std::nullopt;
    const std::int16_t level = SupportedRange(voter->second, kDefaultReplicationFeature).max;
    if (level == 0) return std::nullopt;
    highest = std::max(highest, level);
  }
  for (const auto& [id, broker] : image.brokers()) {
    const std::int16_t level = SupportedRange(broker, kDefaultReplicationFeature).max;
    // Kafka's brokers never will, and take the default for a stated value, which is safe.
    const bool is_gneiss = SupportedRange(broker, kUncleanRecoveryFeature).max > 0;
    if (level == 0 && is_gneiss && !broker.fenced) return std::nullopt;
    highest = std::max(highest, level);
  }
  return highest - 1;
}

// Without the ELR each broker may follow its own file, as in Kafka.
ClusterMinIsr WantedMinIsr(std::int64_t stated, bool has_elr) {
  if (stated == 0) return {kDefaultMinIsr, kMinIsrOfDefault};
  return has_elr ? ClusterMinIsr{stated, kMinIsrOfFiles} : ClusterMinIsr();
}

void AddMinIsrRecords(const ClusterMinIsr& wanted, std::vector<MetadataRecord>& records) {
  const auto add = [&](const char* name, std::string value) {
    records.push_back(ConfigChangeRecord({ConfigResourceType::kBroker, ""}, name,
                                         wanted.value == 0 ? std::nullopt : std::optional(value)));
  };
  add(kMinIsrConfig, std::to_string(wanted.value));
  add(kMinIsrSourceConfig, wanted.source);
}

MetadataRecord InternalTopicsAreChecked() {
  return ConfigChangeRecord({ConfigResourceType::kBroker, ""}, kInternalMinIsrConfig, "true");
}

// A standalone broker has stored 1 for these, whatever its settings said.
void CheckInternalTopics(const MetadataImage& image, const BrokerConfig& config,
                         std::vector<MetadataRecord>& records) {
  for (const char* const topic : {kTransactionTopic, kShareStateTopic}) {
    const ConfigMap& configs = image.Configs(ConfigResourceType::kTopic, topic);
    const auto stored = configs.find(kMinIsrConfig);
    if (stored == configs.end() || ConfigInteger(stored->second) != 1) continue;
    const auto stated = config.static_values.find(SettingsOfInternalTopic(config, topic)->min_isr);
    records.push_back(ConfigChangeRecord(
        {ConfigResourceType::kTopic, topic}, kMinIsrConfig,
        stated == config.static_values.end() ? std::nullopt : std::optional(stated->second)));
  }
  records.push_back(InternalTopicsAreChecked());
}

bool HasOfflinePartition(const MetadataImage& image) {
  return std::ranges::any_of(image.topics(), [](const auto& topic) {
    return std::ranges::any_of(topic.second->partitions,
                               [](const PartitionImage& one) { return one.leader < BrokerId(0); });
  });
}

}  // namespace

std::vector<MetadataRecord> PlanClusterMinIsr(const MetadataImage& image,
                                              const PlanContext& context) {
  std::vector<MetadataRecord> records;
  const std::optional<std::int64_t> stated = HighestStatedMinIsr(image, context);
  if (!stated) return records;
  if (!HasDefaultReplication(image)) CheckInternalTopics(image, context.config, records);

  const ConfigMap& cluster = image.Configs(ConfigResourceType::kBroker, "");
  const auto found = cluster.find(kMinIsrConfig);
  const ClusterMinIsr stored{found == cluster.end() ? 0 : ConfigInteger(found->second),
                             std::string(MinIsrSource(image))};
  if (stored.source == kMinIsrOfOperator) return records;
  const bool has_elr = image.FeatureLevel(kEligibleLeaderReplicasFeature) > 0;
  ClusterMinIsr wanted = WantedMinIsr(*stated, has_elr);
  // Of a value without a source, only an operator can have set what neither the first start nor a
  // file explains.
  if (stored.source.empty() && stored.value > (has_elr ? std::max<std::int64_t>(*stated, 1) : 0))
    wanted = {stored.value, kMinIsrOfOperator};
  if (wanted == stored) return records;

  // Below a lower minimum the high watermark goes on, so the ELR falls behind. An offline partition
  // needs its ELR to get a leader.
  const bool is_lower =
      wanted.value < stored.value || (wanted.source == kMinIsrOfDefault && stored.value > 1);
  if (is_lower && has_elr && HasOfflinePartition(image)) return records;
  AddMinIsrRecords(wanted, records);
  if (is_lower && has_elr) records.emplace_back(protocol::ClearElrRecord());
  return records;
}

std::vector<MetadataRecord> BootstrapMinIsr(const BrokerConfig& config, bool has_elr) {
  std::vector<MetadataRecord> records{InternalTopicsAreChecked()};
  const ClusterMinIsr wanted = WantedMinIsr(DefaultReplicationFeature(config).max - 1, has_elr);
  if (wanted.value > 0) AddMinIsrRecords(wanted, records);
  return records;
}

}  // namespace gneiss::server
