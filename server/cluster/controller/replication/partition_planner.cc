// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/replication/partition_planner.h"

#include <algorithm>
#include <iterator>
#include <string_view>

#include "server/cluster/controller/features.h"
#include "server/config/config_schema.h"
#include "server/config/effective_config.h"
#include "server/metadata/metadata_fold.h"

namespace gneiss::server {
namespace {

constexpr const char* kMinIsrConfig = "min.insync.replicas";
constexpr const char* kUncleanElectionConfig = "unclean.leader.election.enable";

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
      default_min_isr_(BrokerSettingInForce(config, image, kMinIsrConfig)),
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
          .min_isr = min_isr_,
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
  // As in Kafka, partition 0 stands for the replication factor of the topic.
  const auto min_isr = std::min<std::int64_t>(ConfigInteger(value(kMinIsrConfig, default_min_isr_)),
                                              std::ssize(topic.partitions.front().replicas));
  min_isr_ = static_cast<std::size_t>(std::max<std::int64_t>(1, min_isr));
  election_ = ConfigBoolean(value(kUncleanElectionConfig, default_unclean_))
                  ? ElectionKind::kUnclean
                  : ElectionKind::kOnline;
}

}  // namespace gneiss::server
