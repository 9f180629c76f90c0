// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/update_features_plan.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "server/cluster/controller/features.h"
#include "server/config/config_schema.h"
#include "server/metadata/default_replication.h"

namespace gneiss::server {
namespace {

using protocol::UpdateFeaturesRequest;
using Update = UpdateFeaturesRequest::FeatureUpdateKey;

constexpr std::int8_t kUpgrade = 1;
constexpr std::int8_t kSafeDowngrade = 2;
constexpr std::int8_t kUnsafeDowngrade = 3;

// v0 knows a flag only.
std::int8_t DirectionOf(const Update& update, std::int16_t version) {
  if (version > 0) return update.upgrade_type;
  return update.allow_downgrade ? kSafeDowngrade : kUpgrade;
}

// In Kafka's words, which its tools print and scripts look for.
std::string InvalidVersion(const Update& update, const std::string& why) {
  return "Invalid update version " + std::to_string(update.max_version_level) + " for feature " +
         update.feature + ". " + why;
}

std::optional<std::string> WhyOutOfRange(const char* role, BrokerId id, const Feature& range,
                                         std::int16_t level) {
  if (level >= range.min && level <= range.max) return std::nullopt;
  const std::string node = role + (" " + std::to_string(id.value()));
  if (range.max == 0) return node + " does not support this feature.";
  return node + " only supports versions " + std::to_string(range.min) + "-" +
         std::to_string(range.max);
}

std::optional<std::string> WhyUnsupportedLocally(const PlanContext& context, const Update& update) {
  const std::vector<Feature> known = context.IsQuorum()
                                         ? QuorumFeatures()
                                         : std::vector<Feature>(kFeatures.begin(), kFeatures.end());
  const auto found = std::ranges::find(known, update.feature, &Feature::name);
  constexpr Feature kNoLevel{"", 1, 0};
  return WhyOutOfRange("Local controller", context.config.node_id,
                       found == known.end() ? kNoLevel : *found, update.max_version_level);
}

std::optional<std::string> WhyUnsupported(const MetadataImage& image, const PlanContext& context,
                                          const Update& update) {
  if (auto why = WhyUnsupportedLocally(context, update)) return why;
  if (!context.IsQuorum()) return std::nullopt;
  const auto check = [&update](const char* role, BrokerId id, const auto& registration) {
    return WhyOutOfRange(role, id, SupportedRange(registration, update.feature),
                         update.max_version_level);
  };
  for (const auto& [id, broker] : image.brokers()) {
    if (auto why = check("Broker", id, broker)) return why;
  }
  if (image.metadata_version() < kControllerRegistrationSince) return std::nullopt;
  for (const auto& [id, controller] : image.controllers()) {
    if (id == context.config.node_id) continue;
    if (auto why = check("Controller", id, controller)) return why;
  }
  for (const BrokerId id : context.voters) {
    if (id == context.config.node_id || image.controllers().contains(id)) continue;
    return "Controller " + std::to_string(id.value()) + " has not registered its features yet.";
  }
  return std::nullopt;
}

// Why the level cannot be had; none when it can. `metadata_version` is that after the request.
std::optional<std::string> WhyNot(const MetadataImage& image, const PlanContext& context,
                                  const Update& update, std::int8_t direction,
                                  std::int16_t metadata_version) {
  const std::int16_t present = image.FeatureLevel(update.feature);
  const std::int16_t wanted = update.max_version_level;
  if (direction != kUpgrade && direction != kSafeDowngrade && direction != kUnsafeDowngrade) {
    return InvalidVersion(update, "The controller does not support the given upgrade type.");
  }
  if (wanted < 0) return InvalidVersion(update, "A feature version cannot be less than 0.");
  if (const auto why = WhyUnsupported(image, context, update)) return InvalidVersion(update, *why);
  if (wanted < present && direction == kUpgrade) {
    return InvalidVersion(update,
                          "Can't downgrade the version of this feature without setting the upgrade "
                          "type to either safe or unsafe downgrade.");
  }
  if (wanted > present && direction != kUpgrade) {
    return InvalidVersion(update, "Can't downgrade to a newer version.");
  }
  if (context.IsQuorum() && update.feature == kEligibleLeaderReplicasFeature && wanted > 0 &&
      metadata_version < kElrRecordsSince) {
    return InvalidVersion(update, NeedsMetadataVersion("It", kElrRecordsSince).message);
  }
  if (wanted != present && update.feature == kKraftVersionFeature) {
    return InvalidVersion(update, "The version of this feature cannot be changed.");
  }
  if (wanted < present && update.feature == kMetadataVersionFeature) {
    if (context.IsQuorum() && IsLosslessDowngrade(present, wanted)) return std::nullopt;
    return "Unsupported metadata.version downgrade from " + std::to_string(present) + " to " +
           std::to_string(wanted) + ". " +
           (direction == kUnsafeDowngrade
                ? "Unsafe metadata downgrade is not supported in this version."
                : "Refusing to perform the requested downgrade because it might delete metadata "
                  "information.");
  }
  return std::nullopt;
}

Plan<protocol::UpdateFeaturesResponse> RefuseAll(const std::string& why) {
  Plan<protocol::UpdateFeaturesResponse> plan;
  Refuse(plan.response,
         {ErrorCode::kInvalidUpdateVersion,
          "The update failed for all features since the following feature had an error: " + why});
  return plan;
}

}  // namespace

std::vector<MetadataRecord> EligibleLeaderConfigs(const MetadataImage& image,
                                                  const BrokerConfig& config) {
  const std::string name(kMinIsrConfig);
  std::vector<MetadataRecord> records;
  if (!image.Configs(ConfigResourceType::kBroker, "").contains(name)) {
    const auto given = config.static_values.find(name);
    const std::string_view otherwise = *FindBrokerKey(kMinIsrConfig)->default_value;
    records.push_back(ConfigChangeRecord(
        {ConfigResourceType::kBroker, ""}, name,
        given != config.static_values.end() ? given->second : std::string(otherwise)));
  }
  for (const auto& [resource, configs] : image.all_configs()) {
    const auto& [type, broker] = resource;
    if (type != ConfigResourceType::kBroker || broker.empty() || !configs.contains(name)) continue;
    records.push_back(ConfigChangeRecord(resource, name, std::nullopt));
  }
  return records;
}

Plan<protocol::UpdateFeaturesResponse> PlanUpdateFeatures(const MetadataImage& image,
                                                          const PlanContext& context,
                                                          std::int16_t version,
                                                          const UpdateFeaturesRequest& request) {
  Plan<protocol::UpdateFeaturesResponse> plan;
  plan.response.error_message = std::nullopt;
  // Of several updates of a feature the last counts, as in Kafka, which names it as often.
  std::map<std::string_view, const Update*> last;
  for (const Update& update : request.feature_updates) last[update.feature] = &update;
  const bool is_release = last.contains(kMetadataVersionFeature);
  const std::int16_t metadata_version =
      is_release ? last.at(kMetadataVersionFeature)->max_version_level : image.metadata_version();
  for (const Update& update : request.feature_updates) {
    if (version < 2) plan.response.results.emplace_back().feature = update.feature;
    if (last.at(update.feature) != &update) continue;
    const std::int16_t present = image.FeatureLevel(update.feature);
    const std::int8_t direction = DirectionOf(update, version);
    if (is_release && direction == kUpgrade && update.feature == kKraftVersionFeature) continue;
    if (const auto why = WhyNot(image, context, update, direction, metadata_version)) {
      return RefuseAll(*why);
    }
    if (update.max_version_level == present) continue;
    if (update.feature == kEligibleLeaderReplicasFeature && update.max_version_level > 0) {
      for (MetadataRecord& config : EligibleLeaderConfigs(image, context.config)) {
        plan.records.push_back(std::move(config));
      }
    }
    protocol::FeatureLevelRecord record;
    record.name = update.feature;
    record.feature_level = update.max_version_level;
    plan.records.emplace_back(std::move(record));
  }
  if (request.validate_only) plan.records.clear();
  return plan;
}

}  // namespace gneiss::server
