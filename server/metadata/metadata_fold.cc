// SPDX-License-Identifier: Apache-2.0
#include "server/metadata/metadata_fold.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

// From the records of the metadata log to what the broker knows:
//
//  1. Apply takes one record after the other and changes the image that is being made. The first
//     change of a topic copies it, for readers may hold the one that was published.
//  2. A record that does not fit to those before it is an error and not skipped: the log would
//     mean something else on the next reader. But whatever Kafka's brokers replay is no error:
//     controllers do write the same removal twice, and every broker would stop at it.
//  3. Publish hands out the image, which never changes from then on. Whoever holds it sees all
//     of a change or nothing.
//
// Replaying the whole log at a start and adding one record to it are the same steps.

namespace gneiss::server {
namespace {

// In a PartitionChangeRecord.
constexpr std::int32_t kLeaderUnchanged = -2;
constexpr std::int8_t kRecoveryUnchanged = -1;

constexpr std::int8_t kRecovering = 1;  // LeaderRecoveryState
const std::vector<std::int32_t> kNoBrokers;

std::unexpected<Error> Contradiction(std::string what) {
  return Fail(Errc::kCorrupt, "the metadata log contradicts itself: " + std::move(what));
}

}  // namespace

Status MetadataFold::Apply(Offset offset, const MetadataRecord& record) {
  GNEISS_RETURN_IF_ERROR(
      std::visit([&](const auto& message) { return Fold(offset, message); }, record));
  image_.offset_ = offset;
  return {};
}

Status MetadataFold::CheckComplete() const {
  for (const auto& [key, partition] : early_partitions_) {
    if (const auto topic = image_.FindTopic(key.first)) {
      return Contradiction("topic " + topic->name + " lacks partition " +
                           std::to_string(topic->partitions.size()));
    }
  }
  return {};
}

void MetadataFold::RaiseLeaderEpochs(LeaderEpoch to) {
  const auto is_behind = [to](const PartitionImage& p) { return p.leader_epoch < to; };
  std::vector<Uuid> behind;  // the map of topics may be copied below
  for (const auto& [name, topic] : image_.topics()) {
    if (std::ranges::any_of(topic->partitions, is_behind)) behind.push_back(topic->id);
  }
  for (const Uuid& id : behind) {
    for (PartitionImage& partition : MutableTopic(id).value()->partitions) {
      partition.leader_epoch = std::max(partition.leader_epoch, to);
    }
  }
}

MetadataImagePtr MetadataFold::Publish() {
  if (before_group_ != nullptr) return before_group_;
  ForgetCopies();
  return std::make_shared<const MetadataImage>(image_);
}

std::vector<Uuid> MetadataFold::TakeRemovedTopics() {
  if (before_group_ != nullptr) return {};
  return std::exchange(removed_topics_, {});
}

// Others hold them from now on: the next change copies them again.
void MetadataFold::ForgetCopies() {
  topics_.reset();
  topics_by_id_.reset();
  configs_.reset();
  client_quotas_.reset();
  scram_credentials_.reset();
  delegation_tokens_.reset();
  acls_.reset();
  controllers_.reset();
  touched_.clear();
}

Status MetadataFold::Fold(Offset, const protocol::BeginTransactionRecord&) {
  if (before_group_ != nullptr)
    return Contradiction("a metadata transaction begins within another");
  before_group_ = Publish();
  removed_before_group_ = removed_topics_.size();
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::EndTransactionRecord&) {
  if (before_group_ == nullptr)
    return Contradiction("a metadata transaction ends that never began");
  before_group_.reset();
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::AbortTransactionRecord&) {
  if (before_group_ == nullptr)
    return Contradiction("a metadata transaction ends that never began");
  ForgetCopies();
  image_ = *before_group_;
  before_group_.reset();
  removed_topics_.resize(removed_before_group_);
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::TopicRecord& record) {
  if (image_.FindTopic(record.name) != nullptr || image_.FindTopic(record.topic_id) != nullptr) {
    return Contradiction("topic " + record.name + " is created twice");
  }
  auto topic = std::make_shared<TopicImage>();
  topic->name = record.name;
  topic->id = record.topic_id;
  Place(std::move(topic));
  for (const char* const config : kTopicLinkConfigs) {
    const ConfigMap& defaults = image_.Configs(ConfigResourceType::kBroker, "");
    const auto alias = defaults.find(LinkAlias(record.name, config));
    if (alias == defaults.end()) continue;
    SetConfig({ConfigResourceType::kTopic, record.name}, config, alias->second);
  }
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::PartitionRecord& record) {
  GNEISS_ASSIGN_OR_RETURN(TopicImage * topic, MutableTopic(record.topic_id));
  if (record.partition_id < 0) {
    return Contradiction("topic " + topic->name + " has a partition with a negative number");
  }
  const auto index = static_cast<std::size_t>(record.partition_id);
  // Kafka's snapshots have the partitions of a topic in the order of a hash table.
  PartitionImage& partition = index < topic->partitions.size()
                                  ? topic->partitions[index]
                                  : early_partitions_[{topic->id, index}];
  partition.replicas = ToBrokerIds(record.replicas);
  partition.isr = ToBrokerIds(record.isr);
  partition.leader = BrokerId(record.leader);
  partition.leader_epoch = LeaderEpoch(record.leader_epoch);
  partition.history.clean_since = partition.leader_epoch;
  partition.partition_epoch = record.partition_epoch;
  partition.directories = record.directories;
  partition.adding_replicas = ToBrokerIds(record.adding_replicas);
  partition.removing_replicas = ToBrokerIds(record.removing_replicas);
  partition.eligible_leader_replicas =
      ToBrokerIds(record.eligible_leader_replicas.value_or(kNoBrokers));
  partition.last_known_elr = ToBrokerIds(record.last_known_elr.value_or(kNoBrokers));
  partition.is_recovering = record.leader_recovery_state == kRecovering;
  while (auto next = early_partitions_.extract({topic->id, topic->partitions.size()})) {
    topic->partitions.push_back(std::move(next.mapped()));
  }
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::PartitionChangeRecord& record) {
  GNEISS_ASSIGN_OR_RETURN(TopicImage * topic, MutableTopic(record.topic_id));
  if (record.partition_id < 0 ||
      static_cast<std::size_t>(record.partition_id) >= topic->partitions.size()) {
    return Contradiction("a change of " + topic->name + "-" + std::to_string(record.partition_id) +
                         ", which does not exist");
  }
  ApplyPartitionChange(record, topic->partitions[static_cast<std::size_t>(record.partition_id)]);
  return {};
}

void ApplyPartitionChange(const protocol::PartitionChangeRecord& record,
                          PartitionImage& partition) {
  // The record that completes a reassignment adds the new leader to the ISR as well.
  const BrokerId leader(record.leader);
  const bool is_clean = partition.leader >= BrokerId(0) &&
                        (leader < BrokerId(0) || partition.IsInSync(leader) ||
                         std::ranges::count(partition.eligible_leader_replicas, leader) > 0 ||
                         std::ranges::count(partition.adding_replicas, leader) > 0);
  if (record.isr) partition.isr = ToBrokerIds(*record.isr);
  if (record.replicas) partition.replicas = ToBrokerIds(*record.replicas);
  if (record.directories) partition.directories = *record.directories;
  if (record.adding_replicas) partition.adding_replicas = ToBrokerIds(*record.adding_replicas);
  if (record.removing_replicas)
    partition.removing_replicas = ToBrokerIds(*record.removing_replicas);
  if (record.eligible_leader_replicas) {
    partition.eligible_leader_replicas = ToBrokerIds(*record.eligible_leader_replicas);
  }
  if (record.last_known_elr) partition.last_known_elr = ToBrokerIds(*record.last_known_elr);
  if (record.leader_recovery_state != kRecoveryUnchanged) {
    partition.is_recovering = record.leader_recovery_state == kRecovering;
  }
  if (record.leader != kLeaderUnchanged) {
    ++partition.leader_epoch;
    if (partition.is_recovering || !is_clean) {
      partition.history.clean_since = partition.leader_epoch;
    }
    partition.leader = leader;
  }
  ++partition.partition_epoch;
}

// Of one topic, or of all without a name. Each partition that had some counts it as a change.
Status MetadataFold::Fold(Offset, const protocol::ClearElrRecord& record) {
  const auto has_some = [](const PartitionImage& partition) {
    return !partition.eligible_leader_replicas.empty() || !partition.last_known_elr.empty();
  };
  std::vector<Uuid> to_clear;  // the map of topics may be copied below
  for (const auto& [name, topic] : image_.topics()) {
    const bool is_meant = record.topic_name.empty() || record.topic_name == name;
    if (is_meant && std::ranges::any_of(topic->partitions, has_some)) to_clear.push_back(topic->id);
  }
  for (const Uuid& id : to_clear) {
    GNEISS_ASSIGN_OR_RETURN(TopicImage * topic, MutableTopic(id));
    for (PartitionImage& partition : topic->partitions) {
      if (!has_some(partition)) continue;
      partition.eligible_leader_replicas.clear();
      partition.last_known_elr.clear();
      ++partition.partition_epoch;
    }
  }
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::RemoveTopicRecord& record) {
  const std::shared_ptr<const TopicImage> topic = image_.FindTopic(record.topic_id);
  if (topic == nullptr) {
    return Contradiction("the removal of topic id " + record.topic_id.ToString() +
                         ", which does not exist");
  }
  MutableTopics().erase(topic->name);
  MutableTopicsById().erase(topic->id);
  touched_.erase(topic->id);
  removed_topics_.push_back(topic->id);
  // A topic's settings go with it; Kafka writes no records for that.
  const ConfigResource resource(ConfigResourceType::kTopic, topic->name);
  if (image_.configs_->contains(resource)) MutableConfigs().erase(resource);
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::ConfigRecord& record) {
  const ConfigResource resource(static_cast<ConfigResourceType>(record.resource_type),
                                record.resource_name);
  SetConfig(resource, record.name, record.value);
  if (resource != ConfigResource(ConfigResourceType::kBroker, "")) return {};
  const std::optional<AliasedConfig> alias = ParseLinkAlias(record.name);
  if (alias && image_.FindTopic(alias->topic) != nullptr) {
    SetConfig({ConfigResourceType::kTopic, alias->topic}, alias->config, record.value);
  }
  return {};
}

void MetadataFold::SetConfig(const ConfigResource& resource, const std::string& name,
                             const std::optional<std::string>& value) {
  MetadataImage::AllConfigs& configs = MutableConfigs();
  if (value) {
    configs[resource][name] = *value;
    return;
  }
  const auto found = configs.find(resource);
  if (found == configs.end()) return;
  found->second.erase(name);
  if (found->second.empty()) configs.erase(found);
}

Status MetadataFold::Fold(Offset, const protocol::ClientQuotaRecord& record) {
  QuotaEntity entity;
  for (const auto& part : record.entity) entity[part.entity_type] = part.entity_name;
  MetadataImage::ClientQuotas& quotas = MutableClientQuotas();
  if (!record.remove) {
    quotas[std::move(entity)][record.key] = record.value;
    return {};
  }
  const auto found = quotas.find(entity);
  if (found == quotas.end()) return {};
  found->second.erase(record.key);
  if (found->second.empty()) quotas.erase(found);
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::AccessControlEntryRecord& record) {
  MutableAcls().Add(record.id,
                    {.type = static_cast<AclResourceType>(record.resource_type),
                     .pattern = static_cast<AclPatternType>(record.pattern_type),
                     .name = record.resource_name},
                    {.principal = record.principal,
                     .host = record.host,
                     .operation = static_cast<AclOperation>(record.operation),
                     .permission = static_cast<AclPermission>(record.permission_type)});
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::RemoveAccessControlEntryRecord& record) {
  MutableAcls().Remove(record.id);
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::UserScramCredentialRecord& record) {
  MutableScramCredentials()[{record.name, static_cast<ScramMechanism>(record.mechanism)}] = {
      .salt = std::string(record.salt.text()),
      .stored_key = std::string(record.stored_key.text()),
      .server_key = std::string(record.server_key.text()),
      .iterations = record.iterations};
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::RemoveUserScramCredentialRecord& record) {
  const auto mechanism = static_cast<ScramMechanism>(record.mechanism);
  MutableScramCredentials().erase({record.name, mechanism});
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::DelegationTokenRecord& record) {
  MutableDelegationTokens()[record.token_id] = {.id = record.token_id,
                                                .owner = record.owner,
                                                .requester = record.requester,
                                                .renewers = record.renewers,
                                                .issued = record.issue_timestamp,
                                                .expires = record.expiration_timestamp,
                                                .expires_at_last = record.max_timestamp};
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::RemoveDelegationTokenRecord& record) {
  MutableDelegationTokens().erase(record.token_id);
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::FeatureLevelRecord& record) {
  if (record.name == kMetadataVersionFeature && record.feature_level > kMetadataVersion) {
    return Fail(Errc::kUnsupportedVersion,
                "the metadata is of version " + std::to_string(record.feature_level) +
                    ", this broker knows versions up to " + std::to_string(kMetadataVersion));
  }
  if (record.feature_level == 0) {
    image_.features_.erase(record.name);  // level 0 means: not finalized
  } else {
    image_.features_[record.name] = record.feature_level;
  }
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::ProducerIdsRecord& record) {
  image_.next_producer_id_ = std::max(image_.next_producer_id_, record.next_producer_id);
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::RegisterBrokerRecord& record) {
  BrokerImage broker;
  broker.id = BrokerId(record.broker_id);
  broker.epoch = record.broker_epoch;  // not the offset: a snapshot may have moved the record
  broker.incarnation_id = record.incarnation_id;
  broker.end_points = record.end_points;
  broker.features = record.features;
  broker.rack = record.rack;
  broker.log_dirs = record.log_dirs;
  broker.fenced = record.fenced;
  broker.in_controlled_shutdown = record.in_controlled_shutdown;
  if (record.cordoned_log_dirs) broker.cordoned_log_dirs = *record.cordoned_log_dirs;
  image_.brokers_[broker.id] = std::move(broker);
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::UnregisterBrokerRecord& record) {
  image_.brokers_.erase(BrokerId(record.broker_id));
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::BrokerRegistrationChangeRecord& record) {
  GNEISS_ASSIGN_OR_RETURN(BrokerImage * broker, FindBroker(BrokerId(record.broker_id)));
  // -1 unfences, 1 fences, 0 leaves it as it is.
  if (record.fenced != 0) broker->fenced = record.fenced > 0;
  if (record.in_controlled_shutdown != 0) broker->in_controlled_shutdown = true;
  if (!record.log_dirs.empty()) broker->log_dirs = record.log_dirs;
  if (record.cordoned_log_dirs) broker->cordoned_log_dirs = *record.cordoned_log_dirs;
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::FenceBrokerRecord& record) {
  GNEISS_ASSIGN_OR_RETURN(BrokerImage * broker, FindBroker(BrokerId(record.id)));
  broker->fenced = true;
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::UnfenceBrokerRecord& record) {
  GNEISS_ASSIGN_OR_RETURN(BrokerImage * broker, FindBroker(BrokerId(record.id)));
  broker->fenced = false;
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::RegisterControllerRecord& record) {
  Own(controllers_, image_.controllers_)[BrokerId(record.controller_id)] = record;
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::UnregisterControllerRecord& record) {
  Own(controllers_, image_.controllers_).erase(BrokerId(record.controller_id));
  return {};
}

Status MetadataFold::Fold(Offset, const protocol::NoOpRecord&) { return {}; }

Result<BrokerImage*> MetadataFold::FindBroker(BrokerId id) {
  const auto found = image_.brokers_.find(id);
  if (found == image_.brokers_.end()) {
    return Contradiction("broker " + std::to_string(id.value()) + " was never registered");
  }
  return &found->second;
}

Result<TopicImage*> MetadataFold::MutableTopic(const Uuid& id) {
  const auto found = touched_.find(id);
  if (found != touched_.end()) return found->second.get();
  const std::shared_ptr<const TopicImage> topic = image_.FindTopic(id);
  if (topic == nullptr) {
    return Contradiction("a record for topic id " + id.ToString() + ", which does not exist");
  }
  auto copy = std::make_shared<TopicImage>(*topic);
  TopicImage* mutable_topic = copy.get();
  Place(std::move(copy));
  return mutable_topic;
}

void MetadataFold::Place(std::shared_ptr<TopicImage> topic) {
  MutableTopics()[topic->name] = topic;
  MutableTopicsById()[topic->id] = topic;
  const Uuid id = topic->id;
  touched_[id] = std::move(topic);
}

}  // namespace gneiss::server
