// SPDX-License-Identifier: Apache-2.0
#include "server/metadata/metadata_image.h"

#include <algorithm>

#include "server/base/internal_topic_names.h"
#include "server/metadata/metadata_records.h"
#include "server/metadata/remote_configs.h"
#include "server/metadata/schema_ids_config.h"

namespace gneiss::server {
namespace {

// Walks two ordered maps side by side and calls `visit(key, left, right)` for every key; the side
// that lacks it is null.
template <class Map, class Visit>
void Merge(const Map& left, const Map& right, Visit visit) {
  auto l = left.begin();
  auto r = right.begin();
  while (l != left.end() || r != right.end()) {
    if (r == right.end() || (l != left.end() && l->first < r->first)) {
      visit(l->first, &l->second, nullptr);
      ++l;
    } else if (l == left.end() || r->first < l->first) {
      visit(r->first, nullptr, &r->second);
      ++r;
    } else {
      visit(l->first, &l->second, &r->second);
      ++l;
      ++r;
    }
  }
}

}  // namespace

std::vector<BrokerId> ToBrokerIds(const std::vector<std::int32_t>& ids) {
  std::vector<BrokerId> brokers;
  brokers.reserve(ids.size());
  for (const std::int32_t id : ids) brokers.emplace_back(id);
  return brokers;
}

std::vector<std::int32_t> ToWireIds(const std::vector<BrokerId>& brokers) {
  std::vector<std::int32_t> ids;
  ids.reserve(brokers.size());
  for (const BrokerId id : brokers) ids.push_back(id.value());
  return ids;
}

bool PartitionImage::HasReplica(BrokerId broker) const {
  return std::ranges::find(replicas, broker) != replicas.end();
}

bool PartitionImage::IsInSync(BrokerId broker) const {
  return std::ranges::find(isr, broker) != isr.end();
}

std::shared_ptr<const TopicImage> MetadataImage::FindTopic(std::string_view name) const {
  const auto found = topics_->find(name);
  return found == topics_->end() ? nullptr : found->second;
}

std::shared_ptr<const TopicImage> MetadataImage::FindTopic(const Uuid& id) const {
  const auto found = topics_by_id_->find(id);
  return found == topics_by_id_->end() ? nullptr : found->second;
}

const BrokerImage* MetadataImage::FindBroker(BrokerId id) const {
  const auto found = brokers_.find(id);
  return found == brokers_.end() ? nullptr : &found->second;
}

std::int16_t MetadataImage::FeatureLevel(std::string_view name) const {
  for (const auto& [feature, level] : features_) {
    if (feature == name) return level;
  }
  return 0;
}

std::int16_t MetadataImage::metadata_version() const {
  const std::int16_t level = FeatureLevel(kMetadataVersionFeature);
  return level == 0 ? kMetadataVersion : level;
}

const ConfigMap& MetadataImage::Configs(ConfigResourceType type, const std::string& name) const {
  static const ConfigMap kNoConfigs;
  const auto found = configs_->find(ConfigResource(type, name));
  return found == configs_->end() ? kNoConfigs : found->second;
}

std::optional<DelegationToken> MetadataImage::FindDelegationToken(const std::string& id) const {
  const auto found = delegation_tokens_->find(id);
  return found == delegation_tokens_->end() ? std::nullopt : std::optional(found->second);
}

std::optional<ScramCredential> MetadataImage::FindScramCredential(const std::string& user,
                                                                  ScramMechanism mechanism) const {
  const auto found = scram_credentials_->find({user, mechanism});
  return found == scram_credentials_->end() ? std::nullopt : std::optional(found->second);
}

std::vector<TopicChange> ChangedTopics(const MetadataImage& before, const MetadataImage& after) {
  std::vector<TopicChange> deleted;
  if (&before.topics() == &after.topics()) return deleted;
  std::vector<TopicChange> kept;
  using TopicPtr = std::shared_ptr<const TopicImage>;
  Merge(before.topics(), after.topics(),
        [&](const std::string&, const TopicPtr* old_topic, const TopicPtr* new_topic) {
          const bool same_topic = old_topic && new_topic && (*old_topic)->id == (*new_topic)->id;
          if (same_topic) {
            if (*old_topic != *new_topic) kept.push_back({*old_topic, *new_topic});
            return;
          }
          if (old_topic != nullptr) deleted.push_back({*old_topic, nullptr});
          if (new_topic != nullptr) kept.push_back({nullptr, *new_topic});
        });
  deleted.insert(deleted.end(), kept.begin(), kept.end());
  return deleted;
}

std::vector<ConfigResource> ChangedConfigs(const MetadataImage& before,
                                           const MetadataImage& after) {
  std::vector<ConfigResource> changed;
  if (&before.all_configs() == &after.all_configs()) return changed;
  const auto settings = [](const ConfigMap* configs) {
    ConfigMap kept = configs != nullptr ? *configs : ConfigMap();
    std::erase_if(kept, [](const auto& config) {
      return IsSchemaIdsConfig(config.first) || config.first.starts_with(kRemoteDeletedPrefix);
    });
    return kept;
  };
  Merge(before.all_configs(), after.all_configs(),
        [&](const ConfigResource& resource, const ConfigMap* old_configs,
            const ConfigMap* new_configs) {
          const bool same = old_configs && new_configs && *old_configs == *new_configs;
          if (!same && settings(old_configs) != settings(new_configs)) changed.push_back(resource);
        });
  return changed;
}

const protocol::RegisterBrokerRecord::BrokerEndpoint* FindEndPoint(const BrokerImage& broker,
                                                                   std::string_view listener) {
  using BrokerEndpoint = protocol::RegisterBrokerRecord::BrokerEndpoint;
  const auto found = std::ranges::find(broker.end_points, listener, &BrokerEndpoint::name);
  return found == broker.end_points.end() ? nullptr : &*found;
}

bool IsInternalTopic(std::string_view name) {
  return name == kOffsetsTopic || name == kTransactionTopic || name == kShareStateTopic;
}

}  // namespace gneiss::server
