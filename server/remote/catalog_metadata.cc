// SPDX-License-Identifier: Apache-2.0
#include "server/remote/catalog_metadata.h"

#include <algorithm>
#include <map>

#include "engine/format/value_codec.h"
#include "server/base/internal_topic_names.h"
#include "server/base/text.h"
#include "server/cluster/controller/features.h"
#include "server/cluster/controller/snapshot_records.h"
#include "server/cluster/controller/tiering_plan.h"
#include "server/cluster/controller/undo_source.h"
#include "server/config/config_schema.h"
#include "server/config/effective_config.h"
#include "server/config/registry_keys.h"
#include "server/config/tiering_rules.h"
#include "server/metadata/metadata_fold.h"
#include "server/metadata/metadata_recovery.h"
#include "server/metadata/remote_configs.h"
#include "server/remote/store_settings.h"

namespace gneiss::server::remote {
namespace {

using engine::RemoteTopicId;

// The catalog is written once for so many producer ids, and a restore skips far more.
constexpr std::int64_t kCatalogProducerIds = 1'000'000, kRestoreProducerIdGap = 1'000'000'000;

// ON DISK: the broker resource of a catalog that has its writer's KeptDefaults.
constexpr char kWriterDefaults[] = "writer";

// They may be in a file that is lost with the broker, and Kafka's own would delete records.
ConfigMap KeptDefaults(const BrokerConfig& broker, const MetadataImage& image) {
  const TopicConfig topic = ResolveTopicConfig(broker, image, {});
  return {{"log.retention.ms", std::to_string(topic.retention_ms)},
          {"log.retention.bytes", std::to_string(topic.retention_bytes)},
          {"log.cleanup.policy", BrokerSettingInForce(broker, image, "log.cleanup.policy")},
          {kRemoteBackupConfig, topic.remote_backup ? "true" : "false"}};
}

Status KeepDefaults(const BrokerConfig& broker, MetadataFold& fold) {
  ConfigMap own = KeptDefaults(broker, fold.image());
  const ConfigMap former = fold.image().Configs(ConfigResourceType::kBroker, kWriterDefaults);
  for (const auto& [name, value] : former) {
    auto removal = ClusterConfigRecord(name, std::nullopt);
    removal.resource_name = kWriterDefaults;
    GNEISS_RETURN_IF_ERROR(fold.Apply(Offset(0), removal));
    if (own[name] != value && value != "false")
      GNEISS_RETURN_IF_ERROR(fold.Apply(Offset(0), ClusterConfigRecord(name, value)));
  }
  return {};
}

Status AddToCatalog(const MetadataRecord& record, std::string& to) {
  GNEISS_ASSIGN_OR_RETURN(const std::string bytes, EncodeMetadataRecord(record));
  engine::format::PutSized(to, bytes);
  return {};
}

// Sorts the records of a snapshot into the catalog.
class CatalogRecords {
 public:
  CatalogRecords(const MetadataImage& image, engine::CatalogContent& out)
      : image_(image), out_(out) {}

  Status operator()(const protocol::RegisterBrokerRecord&) const { return {}; }
  Status operator()(const protocol::RegisterControllerRecord&) const { return {}; }
  Status operator()(const protocol::DelegationTokenRecord&) const { return {}; }
  Status operator()(const protocol::TopicRecord& record) const {
    return AddToCatalog(record, OfTopic(record.topic_id));
  }
  Status operator()(const protocol::PartitionRecord& record) const {
    protocol::PartitionRecord bare;
    bare.topic_id = record.topic_id;
    bare.partition_id = record.partition_id;
    return AddToCatalog(bare, OfTopic(record.topic_id));
  }
  Status operator()(const protocol::ConfigRecord& record) const {
    const auto type = static_cast<ConfigResourceType>(record.resource_type);
    if (type == ConfigResourceType::kTopic) {
      const auto topic = image_.FindTopic(record.resource_name);
      return topic == nullptr ? Status() : AddToCatalog(record, OfTopic(topic->id));
    }
    if (type == ConfigResourceType::kBroker &&
        (!record.resource_name.empty() || IsRemoteStateConfig(record.name) ||
         IsSensitive(BrokerKeyOf(record.name)))) {
      return {};
    }
    return AddToCatalog(record, out_.metadata);
  }
  Status operator()(const protocol::ProducerIdsRecord& record) const {
    protocol::ProducerIdsRecord rounded;
    rounded.next_producer_id = record.next_producer_id / kCatalogProducerIds * kCatalogProducerIds;
    return rounded.next_producer_id == 0 ? Status() : AddToCatalog(rounded, out_.metadata);
  }
  template <class Other>
  Status operator()(const Other& record) const {
    return AddToCatalog(record, out_.metadata);
  }

 private:
  std::string& OfTopic(const Uuid& id) const {
    return out_.topics.lower_bound({id, 0})->second.metadata;
  }

  const MetadataImage& image_;
  engine::CatalogContent& out_;
};

Status ApplyAsStandalone(const std::string& records, BrokerId self, MetadataFold& fold) {
  for (engine::format::ValueReader in(records); in.HasMore();) {
    const std::string bytes = in.ReadSized();
    GNEISS_ASSIGN_OR_RETURN(MetadataRecord record, DecodeMetadataRecord(AsBytes(bytes)));
    const auto* const feature = std::get_if<protocol::FeatureLevelRecord>(&record);
    if (feature != nullptr && feature->name == kKraftVersionFeature) continue;
    if (auto* const partition = std::get_if<protocol::PartitionRecord>(&record)) {
      partition->leader = self.value();
      partition->replicas = partition->isr = {self.value()};
      partition->directories = {Uuid()};
      partition->leader_epoch = partition->partition_epoch = 0;
    }
    GNEISS_RETURN_IF_ERROR(fold.Apply(Offset(0), record));
  }
  return {};
}

// Of several with that name the live one, or else the one that was deleted last.
std::optional<RemoteTopicId> FindInCatalog(const engine::CatalogContent& catalog,
                                           const std::string& name_or_id) {
  const auto rank = [&catalog](const RemoteTopicId& id) {
    const engine::CatalogTopic& topic = catalog.topics.at(id);
    return std::pair(topic.is_live, topic.deleted_at);
  };
  std::optional<RemoteTopicId> best;
  for (const auto& [id, topic] : catalog.topics) {
    if (IsNamed(id, topic, name_or_id) && (!best || rank(id) > rank(*best))) best = id;
  }
  return best;
}

// The bucket's configs may be older, and must not delete what the data directory has kept.
Status KeepLongerRetention(const BrokerConfig& broker, const MetadataImage& local,
                           MetadataFold& fold) {
  const auto is_longer = [](std::int64_t own, std::int64_t restored) {
    return restored >= 0 && (own < 0 || own > restored);
  };
  for (const auto& [name, topic] : local.topics()) {
    if (fold.image().FindTopic(topic->id) == nullptr) continue;
    const TopicConfig own = TopicConfigIn(broker, local, name),
                      restored = TopicConfigIn(broker, fold.image(), name);
    ConfigMap kept;
    if (is_longer(own.retention_ms, restored.retention_ms))
      kept["retention.ms"] = std::to_string(own.retention_ms);
    if (is_longer(own.retention_bytes, restored.retention_bytes))
      kept["retention.bytes"] = std::to_string(own.retention_bytes);
    const bool deletes = own.cleanup_delete && restored.cleanup_delete;
    const bool compacts = own.cleanup_compact && restored.cleanup_compact;
    if (deletes != restored.cleanup_delete || compacts != restored.cleanup_compact)
      kept["cleanup.policy"] = deletes ? "delete" : compacts ? "compact" : "";
    for (const auto& [key, value] : kept) {
      auto record = ClusterConfigRecord(key, value);
      record.resource_type = static_cast<std::int8_t>(ConfigResourceType::kTopic);
      record.resource_name = name;
      GNEISS_RETURN_IF_ERROR(fold.Apply(Offset(0), record));
    }
  }
  return {};
}

}  // namespace

TopicConfig TopicConfigIn(const BrokerConfig& broker, const MetadataImage& image,
                          const std::string& topic) {
  return ResolveTopicConfig(broker, image, image.Configs(ConfigResourceType::kTopic, topic));
}

Result<ListedTopic> ReadListedTopic(const engine::CatalogTopic& topic) {
  ListedTopic listed;
  for (engine::format::ValueReader in(topic.metadata); in.HasMore();) {
    const std::string bytes = in.ReadSized();
    GNEISS_ASSIGN_OR_RETURN(const MetadataRecord record, DecodeMetadataRecord(AsBytes(bytes)));
    if (std::holds_alternative<protocol::PartitionRecord>(record)) ++listed.partitions;
    if (const auto* const config = std::get_if<protocol::ConfigRecord>(&record))
      listed.configs[config->name] = config->value.value_or("");
  }
  if (listed.partitions == 0) return Fail(Errc::kCorrupt, "catalog: a topic has no partitions");
  return listed;
}

Result<std::vector<engine::PartitionBackup>> PartitionsOf(const RemoteTopicId& id,
                                                          const engine::CatalogTopic& topic) {
  GNEISS_ASSIGN_OR_RETURN(const ListedTopic listed, ReadListedTopic(topic));
  std::vector<engine::PartitionBackup> partitions;
  for (std::int32_t i = 0; i < listed.partitions; ++i)
    partitions.push_back({{topic.name, PartitionId(i)}, id, topic.use});
  return partitions;
}

bool IsNamed(const RemoteTopicId& id, const engine::CatalogTopic& topic, const std::string& text) {
  return topic.name == text || id.id.ToString() == text || RemoteTopicIdText(id) == text;
}

engine::RemoteMembership MembershipOf(const MetadataImage& image) {
  const ConfigMap& defaults = image.Configs(ConfigResourceType::kBroker, "");
  if (!HasRemoteOwner(image)) return {};
  const auto owner = ParseRemoteOwner(defaults.at(kRemoteOwnerConfig));
  if (!owner) return {};
  return {.owner = owner,
          .is_detached = IsDetachedFromBucket(image),
          .has_catalog = defaults.contains(kRemoteCatalogConfig)};
}

std::string OwnerText(const engine::RemoteOwner& owner) {
  return owner.id.ToString() + ":" + std::to_string(owner.generation);
}

bool IsSchemasTopic(const BrokerConfig& broker, const std::string& topic) {
  return topic == StaticSetting(broker.static_values, kRegistryTopicKey);
}

engine::RemoteUse RemoteUseOf(const BrokerConfig& broker, const std::string& topic,
                              const TopicConfig& config) {
  using enum engine::RemoteUse;
  if (IsInternalTopic(topic))
    return topic == kOffsetsTopic || topic == kShareStateTopic ? kBackup : kNone;
  if (config.remote_storage) return kTiered;
  if (config.link.IsCopy()) return kNone;
  return config.remote_backup || IsSchemasTopic(broker, topic) ? kBackup : kNone;
}

Result<engine::CatalogUpdate> CatalogUpdateOf(const BrokerConfig& broker,
                                              const MetadataImage& image) {
  engine::CatalogUpdate update{.metadata_offset = broker.quorum ? image.offset() : kNoOffset,
                               .may_rewind = !broker.quorum || IsInRecovery(image)};
  for (const auto& [name, topic] : image.topics()) {
    const TopicConfig config = TopicConfigIn(broker, image, name);
    update.content.topics[{topic->id, config.tier_epoch}] = {name,
                                                             RemoteUseOf(broker, name, config)};
  }
  for (const auto& [name, value] : image.Configs(ConfigResourceType::kBroker, "")) {
    if (!name.starts_with(kRemoteDeletedPrefix)) continue;
    if (const auto id = Uuid::Parse(name.substr(kRemoteDeletedPrefix.size())))
      update.deleted.insert(*id);
  }
  const CatalogRecords sorter(image, update.content);
  GNEISS_RETURN_IF_ERROR(VisitSnapshotRecords(
      image, [&sorter](const MetadataRecord& record) { return std::visit(sorter, record); }));
  for (const auto& [name, value] : KeptDefaults(broker, image)) {
    auto record = ClusterConfigRecord(name, value);
    record.resource_name = kWriterDefaults;
    GNEISS_RETURN_IF_ERROR(AddToCatalog(record, update.content.metadata));
  }
  return update;
}

Result<std::vector<RemoteTopicId>> SelectTopics(const BrokerConfig& broker,
                                                const engine::CatalogContent& catalog,
                                                std::span<const std::string> wanted) {
  std::map<std::string, RemoteTopicId> by_name;
  for (const std::string& name : wanted) {
    const auto id = FindInCatalog(catalog, name);
    if (!id) return Fail(Errc::kNotFound, "--restore_topics: the catalog has no topic " + name);
    if (by_name.emplace(catalog.topics.at(*id).name, *id).first->second != *id)
      return Fail(Errc::kInvalidArgument, "--restore_topics: " + name + " has the name of another");
  }
  for (const auto& [id, topic] : catalog.topics) {
    const bool is_implied = IsInternalTopic(topic.name) || IsSchemasTopic(broker, topic.name);
    if (topic.is_live && (wanted.empty() || is_implied)) by_name.emplace(topic.name, id);
  }
  std::vector<RemoteTopicId> selected;
  for (const auto& [name, id] : by_name) selected.push_back(id);
  return selected;
}

Result<MetadataImagePtr> RestoredImage(const BrokerConfig& broker, const engine::Catalog& catalog,
                                       std::span<const RemoteTopicId> topics,
                                       const MetadataImage& local) {
  const auto& listed = catalog.content.topics;
  MetadataFold fold;
  GNEISS_RETURN_IF_ERROR(ApplyAsStandalone(catalog.content.metadata, broker.node_id, fold));
  for (const RemoteTopicId& id : topics)
    GNEISS_RETURN_IF_ERROR(ApplyAsStandalone(listed.at(id).metadata, broker.node_id, fold));
  GNEISS_ASSIGN_OR_RETURN(const auto own, CatalogUpdateOf(broker, local));
  for (const auto& [id, topic] : own.content.topics) {
    const bool is_deleted = listed.contains(id) && listed.at(id).deleted_at != kNoTimestamp;
    if (!is_deleted && fold.image().FindTopic(topic.name) == nullptr)
      GNEISS_RETURN_IF_ERROR(ApplyAsStandalone(topic.metadata, broker.node_id, fold));
  }
  const engine::RemoteOwner& owner = catalog.head.owner;
  protocol::RegisterBrokerRecord self;  // the start registers its listeners and directories
  self.broker_id = broker.node_id.value();
  self.fenced = false;
  protocol::ProducerIdsRecord ids;
  ids.next_producer_id = std::max(fold.image().next_producer_id(), local.next_producer_id()) +
                         kRestoreProducerIdGap * (std::int64_t{owner.generation} + 1);
  const std::string owner_text = OwnerText(owner);
  for (const auto& record : std::initializer_list<MetadataRecord>{
           self, ids, ClusterConfigRecord(kRemoteOwnerConfig, owner_text),
           ClusterConfigRecord(kRemoteCatalogConfig, owner_text)}) {
    GNEISS_RETURN_IF_ERROR(fold.Apply(Offset(0), record));
  }
  GNEISS_RETURN_IF_ERROR(KeepDefaults(broker, fold));
  GNEISS_RETURN_IF_ERROR(KeepLongerRetention(broker, local, fold));
  GNEISS_RETURN_IF_ERROR(fold.CheckComplete());
  return fold.Publish();
}

}  // namespace gneiss::server::remote
