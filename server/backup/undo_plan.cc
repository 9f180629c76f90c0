// SPDX-License-Identifier: Apache-2.0
#include "server/backup/undo_plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include "server/backup/backup_responses.h"
#include "server/cluster/controller/undo_source.h"
#include "server/config/copied_configs.h"
#include "server/config/event_topics.h"
#include "server/config/tiering_rules.h"
#include "server/metadata/default_replication.h"
#include "server/metadata/remote_configs.h"
#include "server/remote/catalog_metadata.h"

namespace gneiss::server {
namespace {

using UndoKind = engine::UndoSource::Kind;

// By the metadata, since the catalog learns of a deletion a moment later.
std::vector<engine::RemoteTopicId> UndoCandidates(const MetadataImage& image,
                                                  const engine::Catalog& catalog,
                                                  const std::string& name_or_id, UndoKind kind) {
  std::vector<engine::RemoteTopicId> deleted;
  for (const auto& [id, topic] : catalog.content.topics) {
    if (topic.use == engine::RemoteUse::kNone || !remote::IsNamed(id, topic, name_or_id)) continue;
    const bool is_live =
        image.FindTopic(id.id) != nullptr &&
        TierEpochOf(image.Configs(ConfigResourceType::kTopic, topic.name)) == id.epoch;
    if (is_live && kind != UndoKind::kCurrent) return {id};
    if (!is_live) deleted.push_back(id);
  }
  return deleted;
}

// Records that a live topic has lost must not be removed again.
ConfigMap ConfigsOfUndo(ConfigMap configs, const engine::UndoSource& source, bool keeps_all) {
  // The live topic, or upstream, delivers these timers.
  if (keeps_all || ReadTopicLink(configs).IsCopy()) configs.erase(kDelayTargetConfig);
  std::erase_if(configs, [keeps_all](const auto& config) {
    const ConfigScope scope = ScopeOfTopicConfig(config.first);
    return scope == ConfigScope::kOneTopic || (keeps_all && scope == ConfigScope::kTier);
  });
  if (keeps_all) configs["retention.ms"] = configs["retention.bytes"] = "-1";
  configs[kRemoteSourceConfig] = UndoSourceText(source);
  return configs;
}

void AddDeletionNote(const std::optional<engine::DeletionNote>& note,
                     std::vector<engine::PartitionBackup>& partitions,
                     protocol::BackupResponse& plan) {
  if (!note || std::cmp_less(note->coordinators.size(), note->coordinator_count))
    plan.problems.emplace_back(
        "not all brokers had reached the bucket before the deletion, so group offsets and the last "
        "records may be missing");
  if (!note) return;
  plan.replication_factor = note->replication_factor;
  for (engine::PartitionBackup& one : partitions) {
    engine::ApplyDeletionNote(*note, one);
    const std::vector<engine::MissingRange> missing = engine::CompareWithSource(one);
    one.gaps.assign(missing.begin(), missing.end());
  }
  std::set<std::string> groups;
  for (const auto& one : note->offsets) groups.insert(one.group);
  plan.groups.assign(groups.begin(), groups.end());
}

}  // namespace

std::int16_t ReplicationFactorOf(const TopicImage& topic) {
  const PartitionImage& first = topic.partitions[0];
  return static_cast<std::int16_t>(first.replicas.size() - first.adding_replicas.size());
}

Result<std::vector<engine::PartitionBackup>> InspectSource(const engine::BucketRestore& bucket,
                                                           const engine::RemoteTopicId& id) {
  const auto& topics = bucket.catalog().content.topics;
  if (!topics.contains(id))
    return Fail(Errc::kInvalidArgument, "The topic is purged from the bucket.");
  GNEISS_ASSIGN_OR_RETURN(auto partitions, remote::PartitionsOf(id, topics.at(id)));
  bucket.Inspect(partitions, engine::CheckDepth::kListing, /*for_undo=*/true);
  for (const engine::PartitionBackup& one : partitions) {
    if (one.stored.end == kNoOffset) return Fail(Errc::kStorage, one.problem);
  }
  return partitions;
}

Result<protocol::BackupResponse> PlanUndo(const MetadataImage& image,
                                          const engine::RemoteTier& tier,
                                          const std::string& name_or_id, UndoKind kind) {
  GNEISS_ASSIGN_OR_RETURN(const auto bucket, engine::BucketRestore::Open(tier.store(), tier.url()));
  const auto& topics = bucket.catalog().content.topics;
  const auto candidates = UndoCandidates(image, bucket.catalog(), name_or_id, kind);
  protocol::BackupResponse plan;
  for (const engine::RemoteTopicId& id : candidates)
    plan.deleted_topics.push_back(
        {topics.at(id).name, RemoteTopicIdText(id), topics.at(id).deleted_at});
  if (candidates.size() != 1) return plan;
  const engine::CatalogTopic& topic = topics.at(candidates.front());
  engine::UndoSource source{topic.name, candidates.front(), kind};
  GNEISS_ASSIGN_OR_RETURN(auto partitions, InspectSource(bucket, source.topic));
  for (const engine::PartitionBackup& one : partitions) {
    if (kind == UndoKind::kExpired) source.ends.push_back(one.stored.begin);
  }
  const auto live = image.FindTopic(source.topic.id);
  plan.replication_factor = live != nullptr ? ReplicationFactorOf(*live) : std::int16_t{-1};
  const bool is_deleted_topic = live == nullptr && kind == UndoKind::kCurrent;
  if (is_deleted_topic) {
    GNEISS_ASSIGN_OR_RETURN(const auto note,
                            engine::ReadDeletionNotes(*tier.store(), topic.name, source.topic));
    AddDeletionNote(note, partitions, plan);
  }
  AddPartitions(partitions, plan);
  GNEISS_ASSIGN_OR_RETURN(const auto listed, remote::ReadListedTopic(topic));
  ConfigMap configs = ConfigsOfUndo(listed.configs, source, !is_deleted_topic);
  // Its factor is repeated here, not chosen.
  if (HasDefaultReplication(image) && plan.replication_factor > 0)
    configs.try_emplace(kReplicationConfig, kUnconfirmedReplication);
  for (const auto& [name, value] : configs) plan.configs.push_back({name, value});
  return plan;
}

}  // namespace gneiss::server
