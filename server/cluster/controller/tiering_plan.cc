// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/tiering_plan.h"

#include <algorithm>

#include <glog/logging.h>

#include "server/base/text.h"
#include "server/cluster/controller/features.h"
#include "server/cluster/controller/topic_clone.h"
#include "server/cluster/controller/undo_source.h"
#include "server/config/config_schema.h"
#include "server/config/effective_config.h"
#include "server/config/tiering_rules.h"
#include "server/metadata/metadata_fold.h"
#include "server/metadata/remote_configs.h"

namespace gneiss::server {
namespace {

std::string NewRemoteOwner() { return Uuid::Random().ToString() + ":0"; }

std::optional<BrokerId> BrokerWithoutTiering(const MetadataImage& image, BrokerId except) {
  for (const auto& [id, broker] : image.brokers()) {
    if (id != except && !RegistersTiering(broker)) return id;
  }
  return std::nullopt;
}

// Any broker may be assigned a replica later, so all of them need it.
Checked<void> CheckAllHaveTiering(const MetadataImage& image, const PlanContext& context) {
  const auto lacking =
      context.IsQuorum() ? BrokerWithoutTiering(image, BrokerId(-1)) : std::nullopt;
  if (!lacking && HasRemoteOwner(image) && (context.IsQuorum() || HasTieredStorage(context.config)))
    return {};
  return Reject(
      ErrorCode::kInvalidConfig,
      "Tiered storage and backups need remote.log.storage.system.enable=true on all brokers" +
          (lacking ? ", also on broker " + std::to_string(lacking->value()) : ""));
}

std::optional<bool> OwnBackupConfig(const ConfigMap& configs) {
  const auto found = configs.find(kRemoteBackupConfig);
  return found == configs.end() ? std::nullopt : std::optional(ConfigBoolean(found->second));
}

Checked<void> CheckUndoSource(const MetadataImage& image, const PlanContext& context,
                              const std::string& topic, const ConfigMap& after) {
  const auto source = after.find(kRemoteSourceConfig);
  if (source == after.end() ||
      std::ranges::count(image.Configs(ConfigResourceType::kTopic, topic), *source) > 0)
    return {};
  if (image.FindTopic(topic) != nullptr || IsInternalTopic(topic) ||
      !ParseUndoSource(source->second) || after.contains(kCloneSourceConfig) ||
      after.contains(kUpstreamModeConfig))
    return Reject(ErrorCode::kInvalidConfig,
                  "Only gneiss backup undo sets " + source->first + ", on a new local topic");
  return CheckAllHaveTiering(image, context);
}

Checked<void> PlanTopicTiering(const MetadataImage& image, const PlanContext& context,
                               const std::string& topic, ConfigMap& after) {
  const ConfigMap& before = image.Configs(ConfigResourceType::kTopic, topic);
  const auto backup_becomes = [&](bool value) {
    return OwnBackupConfig(after) == value && OwnBackupConfig(before) != value;
  };
  if (auto valid = CheckUndoSource(image, context, topic, after); !valid) return valid;
  const bool is_enabled = WantsTiering(after) && !WantsTiering(before);
  if (is_enabled || backup_becomes(true)) {
    if (auto possible = CheckAllHaveTiering(image, context); !possible) return possible;
  }
  if (is_enabled && ResolveTopicConfig(context.config, image, after).cleanup_compact)
    return Reject(ErrorCode::kInvalidConfig, "A compacted topic cannot be tiered");
  const bool gives_up_objects = HasRemoteOwner(image) && image.FindTopic(topic) != nullptr &&
                                !WantsTiering(after) &&
                                (WantsTiering(before) || backup_becomes(false));
  after.erase(kRemoteEpochConfig);
  if (const std::int32_t epoch = TierEpochOf(before) + (gives_up_objects ? 1 : 0); epoch > 0)
    after[kRemoteEpochConfig] = std::to_string(epoch);
  return {};
}

bool RaisesGeneration(const std::string& before, const std::string& after) {
  const auto former = ParseRemoteOwner(before), next = ParseRemoteOwner(after);
  return former && next && former->id == next->id && former->generation < next->generation &&
         next->generation < INT16_MAX;
}

// Brokers note the catalog, clear deletions and take a bucket back. Operators may attach a copy, or
// leave a bucket.
Checked<void> PlanRemoteState(const MetadataImage& image, const PlanContext& context,
                              ConfigMap& after) {
  const ConfigMap& before = image.Configs(ConfigResourceType::kBroker, "");
  if (OwnBackupConfig(after) == true && OwnBackupConfig(before) != true) {
    if (auto possible = CheckAllHaveTiering(image, context); !possible) return possible;
  }
  const auto is_set_to = [&after](const char* name, std::string_view value) {
    return after.contains(name) && after[name] == value;
  };
  if (HasRemoteOwner(image) && is_set_to(kRemoteOwnerConfig, "new")) {
    if (const auto topic = FirstTieredTopic(image))
      return Reject(ErrorCode::kInvalidConfig, "Disable the tiering of topic " + *topic + " first");
    std::erase_if(after, [](const auto& config) { return IsRemoteStateConfig(config.first); });
    after[kRemoteOwnerConfig] = NewRemoteOwner();
    return {};
  }
  for (const char* const name : {kRemoteOwnerConfig, kRemoteCatalogConfig, kRemoteDetachedConfig}) {
    if (before.contains(name)) after.emplace(name, before.at(name));
  }
  if (is_set_to(kRemoteDetachedConfig, "false")) after.erase(kRemoteDetachedConfig);
  for (const auto& [name, value] : after) {
    if (!IsRemoteStateConfig(name) || (before.contains(name) && before.at(name) == value)) continue;
    if (name == kRemoteCatalogConfig && is_set_to(kRemoteOwnerConfig, value)) continue;
    if (name == kRemoteOwnerConfig && before.contains(name) &&
        RaisesGeneration(before.at(name), value))
      continue;
    return Reject(ErrorCode::kInvalidConfig, "Only the controller sets " + name);
  }
  return {};
}

}  // namespace

bool RegistersTiering(const BrokerImage& broker) {
  return SupportedRange(broker, kTieredStorageFeature).max > 0;
}

std::optional<engine::RemoteOwner> ParseRemoteOwner(std::string_view text) {
  const std::vector<std::string_view> parts = Split(text, ':');
  if (parts.size() != 2) return std::nullopt;
  const Result<Uuid> id = Uuid::Parse(parts[0]);
  const auto generation = ParseNumber<std::int32_t>(parts[1]);
  if (!id || !generation) return std::nullopt;
  return engine::RemoteOwner{*id, *generation};
}

protocol::ConfigRecord ClusterConfigRecord(std::string name, std::optional<std::string> value) {
  protocol::ConfigRecord record;
  record.resource_type = static_cast<std::int8_t>(ConfigResourceType::kBroker);
  record.name = std::move(name);
  record.value = std::move(value);
  return record;
}

// Metadata from Kafka's controllers may have tiered topics, which an owner puts into effect.
void PlanRemoteOwner(const MetadataImage& image, BrokerId broker,
                     std::vector<MetadataRecord>& records) {
  if (HasRemoteOwner(image) || (FirstTieredTopic(image) && BrokerWithoutTiering(image, broker)))
    return;
  records.emplace_back(ClusterConfigRecord(kRemoteOwnerConfig, NewRemoteOwner()));
}

void PlanPurge(const MetadataImage& image, const PlanContext& context, const Uuid& topic_id,
               std::vector<MetadataRecord>& records) {
  const auto registers = [](const auto& entry) { return RegistersTiering(entry.second); };
  const bool is_on = context.IsQuorum() ? std::ranges::any_of(image.brokers(), registers)
                                        : HasTieredStorage(context.config);
  if (is_on && HasRemoteOwner(image) && !IsDetachedFromBucket(image))
    records.emplace_back(
        ClusterConfigRecord(std::string(kRemoteDeletedPrefix) + topic_id.ToString(), "true"));
}

Checked<void> PlanRemoteConfigs(const MetadataImage& image, const PlanContext& context,
                                const ConfigResource& resource, ConfigMap& after) {
  const auto& [type, name] = resource;
  if (type == ConfigResourceType::kTopic) return PlanTopicTiering(image, context, name, after);
  if (type == ConfigResourceType::kBroker && name.empty())
    return PlanRemoteState(image, context, after);
  return {};
}

MetadataImagePtr DetachedFromBucket(const MetadataImagePtr& image) {
  if (!HasRemoteOwner(*image)) return image;
  MetadataFold fold(*image);
  CHECK(fold.Apply(image->offset(), ClusterConfigRecord(kRemoteDetachedConfig, "true")));
  return fold.Publish();
}

}  // namespace gneiss::server
