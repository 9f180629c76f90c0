// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/replication/partition_planner.h"

#include <algorithm>
#include <iterator>
#include <string_view>

#include "server/cluster/controller/features.h"
#include "server/config/config_schema.h"
#include "server/config/effective_config.h"
#include "server/metadata/default_replication.h"
#include "server/metadata/metadata_fold.h"

namespace gneiss::server {
namespace {

constexpr const char* kUncleanElectionConfig = "unclean.leader.election.enable";

// Never more than a leader applies, so this node's file counts only without a cluster-wide value.
std::string DefaultMinIsr(const BrokerConfig& config, const MetadataImage& image) {
  const ConfigMap& cluster = image.Configs(ConfigResourceType::kBroker, "");
  const auto stored = cluster.find(kMinIsrConfig);
  return stored != cluster.end() ? stored->second
                                 : BrokerSettingInForce(config, image, kMinIsrConfig);
}

}  // namespace

const BrokerImage* FindBrokerInEpoch(const MetadataImage& image, std::int32_t id,
                                     std::int64_t epoch) {
  const BrokerImage* const broker = image.FindBroker(BrokerId(id));
  return broker != nullptr && broker->epoch == epoch ? broker : nullptr;
}

PartitionPlanner::PartitionPlanner(const MetadataImage& image, const BrokerConfig& config,
                                   std::vector<MetadataRecord>& records)
    : image_(image),
      records_(records),
      elr_enabled_(image.FeatureLevel(kEligibleLeaderReplicasFeature) > 0),
      default_min_isr_(DefaultMinIsr(config, image)),
      default_unclean_(BrokerSettingInForce(config, image, kUncleanElectionConfig)) {}

const PartitionImage* PartitionPlanner::Find(const TopicImage& topic, PartitionId id) const {
  const auto index = static_cast<std::size_t>(id.value());  // negative: very large
  if (index >= topic.partitions.size()) return nullptr;
  const auto changed = changed_.find({topic.id, id});
  return changed == changed_.end() ? &topic.partitions[index] : &changed->second;
}

PartitionChange PartitionPlanner::Begin(const TopicImage& topic, PartitionId id) {
  if (std::exchange(topic_, &topic) != &topic) ReadConfigs(topic);
  const PartitionImage& current = *Find(topic, id);
  return {.image = image_,
          .current = current,
          .target = current,
          .topic_id = topic.id,
          .id = id,
          .min_isr = static_cast<std::size_t>(MinIsrOf(min_isr_, has_default_min_isr_, current)),
          .elr_enabled = elr_enabled_,
          .election = election_};
}

bool PartitionPlanner::Add(PartitionChange change) {
  const PartitionImage& current = change.current;
  auto record = BuildPartitionChange(std::move(change));
  if (!record) return false;
  const std::pair key(record->topic_id, PartitionId(record->partition_id));
  ApplyPartitionChange(*record, changed_.try_emplace(key, current).first->second);
  records_.emplace_back(std::move(*record));
  return true;
}

void PartitionPlanner::ReadConfigs(const TopicImage& topic) {
  const ConfigMap& overrides = image_.Configs(ConfigResourceType::kTopic, topic.name);
  const auto value = [&overrides](const char* name, std::string_view otherwise) {
    const auto found = overrides.find(name);
    return found == overrides.end() ? otherwise : std::string_view(found->second);
  };
  has_default_min_isr_ =
      !overrides.contains(kMinIsrConfig) && MinIsrSource(image_) == kMinIsrOfDefault;
  // For a stated value, as in Kafka, partition 0 stands for the replication factor of the topic.
  const std::int64_t replicas =
      has_default_min_isr_ ? INT32_MAX : std::ssize(topic.partitions.front().replicas);
  const std::int64_t configured = ConfigInteger(value(kMinIsrConfig, default_min_isr_));
  min_isr_ = static_cast<std::int32_t>(std::max<std::int64_t>(1, std::min(configured, replicas)));
  election_ = ConfigBoolean(value(kUncleanElectionConfig, default_unclean_))
                  ? ElectionKind::kUnclean
                  : ElectionKind::kOnline;
}

}  // namespace gneiss::server
