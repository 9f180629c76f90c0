// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/snapshot_records.h"

#include <cstdint>
#include <string>
#include <vector>

namespace gneiss::server {
namespace {

using Visitor = std::function<Status(const MetadataRecord&)>;

protocol::FeatureLevelRecord RecordOf(const std::string& feature, std::int16_t level) {
  protocol::FeatureLevelRecord record;
  record.name = feature;
  record.feature_level = level;
  return record;
}

protocol::RegisterBrokerRecord RecordOf(const BrokerImage& broker) {
  protocol::RegisterBrokerRecord record;
  record.broker_id = broker.id.value();
  record.incarnation_id = broker.incarnation_id;
  record.broker_epoch = broker.epoch;
  record.end_points = broker.end_points;
  record.features = broker.features;
  record.rack = broker.rack;
  record.fenced = broker.fenced;
  record.in_controlled_shutdown = broker.in_controlled_shutdown;
  record.log_dirs = broker.log_dirs;
  if (!broker.cordoned_log_dirs.empty()) record.cordoned_log_dirs = broker.cordoned_log_dirs;
  return record;
}

protocol::PartitionRecord RecordOf(const TopicImage& topic, std::size_t index) {
  const PartitionImage& partition = topic.partitions[index];
  protocol::PartitionRecord record;
  record.partition_id = static_cast<std::int32_t>(index);
  record.topic_id = topic.id;
  record.replicas = ToWireIds(partition.replicas);
  record.isr = ToWireIds(partition.isr);
  record.leader = partition.leader.value();
  record.leader_epoch = partition.leader_epoch.value();
  record.partition_epoch = partition.partition_epoch;
  record.directories = partition.directories;
  record.adding_replicas = ToWireIds(partition.adding_replicas);
  record.removing_replicas = ToWireIds(partition.removing_replicas);
  if (!partition.eligible_leader_replicas.empty()) {
    record.eligible_leader_replicas = ToWireIds(partition.eligible_leader_replicas);
  }
  if (!partition.last_known_elr.empty())
    record.last_known_elr = ToWireIds(partition.last_known_elr);
  record.leader_recovery_state = partition.is_recovering ? 1 : 0;
  return record;
}

Status VisitFeatures(const MetadataImage& image, const Visitor& visit) {
  const std::string version(kMetadataVersionFeature);
  if (const auto known = image.features().find(version); known != image.features().end()) {
    GNEISS_RETURN_IF_ERROR(visit(RecordOf(version, known->second)));
  }
  for (const auto& [name, level] : image.features()) {
    if (name != version) GNEISS_RETURN_IF_ERROR(visit(RecordOf(name, level)));
  }
  return {};
}

Status VisitTopics(const MetadataImage& image, const Visitor& visit) {
  for (const auto& [name, topic] : image.topics()) {
    protocol::TopicRecord record;
    record.name = name;
    record.topic_id = topic->id;
    GNEISS_RETURN_IF_ERROR(visit(record));
    for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
      GNEISS_RETURN_IF_ERROR(visit(RecordOf(*topic, i)));
    }
  }
  return {};
}

Status VisitConfigs(const MetadataImage& image, const Visitor& visit) {
  for (const auto& [resource, configs] : image.all_configs()) {
    protocol::ConfigRecord record;
    record.resource_type = static_cast<std::int8_t>(resource.first);
    record.resource_name = resource.second;
    for (const auto& [name, value] : configs) {
      record.name = name;
      record.value = value;
      GNEISS_RETURN_IF_ERROR(visit(record));
    }
  }
  return {};
}

Status VisitClientQuotas(const MetadataImage& image, const Visitor& visit) {
  for (const auto& [entity, values] : image.client_quotas()) {
    protocol::ClientQuotaRecord record;
    for (const auto& [type, name] : entity) record.entity.push_back({type, name});
    for (const auto& [key, value] : values) {
      record.key = key;
      record.value = value;
      GNEISS_RETURN_IF_ERROR(visit(record));
    }
  }
  return {};
}

Status VisitScramCredentials(const MetadataImage& image, const Visitor& visit) {
  for (const auto& [key, credential] : image.scram_credentials()) {
    GNEISS_RETURN_IF_ERROR(visit(ScramRecord(key.first, key.second, credential)));
  }
  return {};
}

Status VisitAcls(const MetadataImage& image, const Visitor& visit) {
  Status visited;
  image.acls().VisitAll([&](const AclResource& resource, const AclTable::Entries& entries) {
    for (const AclTable::Entry& entry : entries) {
      if (visited) visited = visit(AclRecord(entry.id, resource, entry.rule));
    }
  });
  return visited;
}

}  // namespace

Status VisitSnapshotRecords(const MetadataImage& image, const Visitor& visit) {
  GNEISS_RETURN_IF_ERROR(VisitFeatures(image, visit));
  for (const auto& [id, broker] : image.brokers()) GNEISS_RETURN_IF_ERROR(visit(RecordOf(broker)));
  for (const auto& [id, record] : image.controllers()) GNEISS_RETURN_IF_ERROR(visit(record));
  GNEISS_RETURN_IF_ERROR(VisitTopics(image, visit));
  GNEISS_RETURN_IF_ERROR(VisitConfigs(image, visit));
  GNEISS_RETURN_IF_ERROR(VisitClientQuotas(image, visit));
  GNEISS_RETURN_IF_ERROR(VisitScramCredentials(image, visit));
  for (const auto& [id, token] : image.delegation_tokens()) {
    GNEISS_RETURN_IF_ERROR(visit(DelegationTokenRecordOf(token)));
  }
  GNEISS_RETURN_IF_ERROR(VisitAcls(image, visit));
  if (image.next_producer_id() == 0) return {};
  protocol::ProducerIdsRecord record;
  record.next_producer_id = image.next_producer_id();
  if (!image.brokers().empty()) {
    record.broker_id = image.brokers().begin()->first.value();
    record.broker_epoch = image.brokers().begin()->second.epoch;
  }
  return visit(record);
}

}  // namespace gneiss::server
