// SPDX-License-Identifier: Apache-2.0
#include "server/broker/join/leave_cluster.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <variant>

#include <glog/logging.h>

#include "engine/api/membership.h"
#include "engine/api/quorum_store.h"
#include "engine/rebind/rebind.h"
#include "server/cluster/controller/features.h"
#include "server/cluster/controller/join_state.h"
#include "server/cluster/controller/log_replay.h"
#include "server/cluster/controller/node_properties.h"
#include "server/cluster/controller/snapshot_records.h"
#include "server/cluster/controller/tiering_plan.h"
#include "server/cluster/member/clean_stop.h"
#include "server/cluster/member/metadata_checkpoint.h"
#include "server/cluster/migration/preserved_checkpoint.h"
#include "server/cluster/migration/source_log.h"
#include "server/config/bootstrap_file.h"
#include "server/config/log_dirs.h"
#include "server/metadata/metadata_fold.h"
#include "server/metadata/metadata_records.h"

namespace gneiss::server {
namespace {

std::unexpected<Error> CannotLeave(std::string sentence) {
  return Fail(Errc::kInvalidArgument, std::move(sentence));
}

// Turns the records that lead to a cluster's metadata into those of one broker; nothing: it has no
// use for the record.
class AloneRecords {
 public:
  AloneRecords(const MetadataImage& cluster, BrokerId self) : cluster_(cluster), self_(self) {}

  std::optional<MetadataRecord> operator()(protocol::FeatureLevelRecord record) const {
    const Feature* const served = FindFeature(record.name);
    if (served == nullptr || served->max == 0) return std::nullopt;
    record.feature_level = std::min(record.feature_level, served->max);
    return record;
  }
  std::optional<MetadataRecord> operator()(protocol::RegisterBrokerRecord record) const {
    if (record.broker_id != self_.value()) return std::nullopt;
    record.fenced = record.in_controlled_shutdown = false;
    record.cordoned_log_dirs.reset();
    return record;
  }
  std::optional<MetadataRecord> operator()(const protocol::TopicRecord& record) const {
    if (!HasAny(*cluster_.FindTopic(record.topic_id))) return std::nullopt;
    return record;
  }
  std::optional<MetadataRecord> operator()(const protocol::PartitionRecord& record) const {
    const auto topic = cluster_.FindTopic(record.topic_id);
    if (!HasAny(*topic)) return std::nullopt;
    const auto index = static_cast<std::size_t>(record.partition_id);
    const bool is_here = topic->partitions[index].HasReplica(self_) || IsInternalTopic(topic->name);
    protocol::PartitionRecord alone;
    alone.topic_id = record.topic_id;
    alone.partition_id = record.partition_id;
    alone.leader = is_here ? self_.value() : -1;
    alone.leader_epoch = record.leader_epoch + 1;
    alone.partition_epoch = record.partition_epoch + 1;
    if (is_here) alone.replicas = alone.isr = {self_.value()};
    if (is_here) alone.directories = {Uuid()};
    return alone;
  }
  std::optional<MetadataRecord> operator()(const protocol::ConfigRecord& record) const {
    const auto type = static_cast<ConfigResourceType>(record.resource_type);
    if (type == ConfigResourceType::kTopic) {
      const auto topic = cluster_.FindTopic(record.resource_name);
      if (topic == nullptr || !HasAny(*topic)) return std::nullopt;
    }
    const bool is_of_another = type == ConfigResourceType::kBroker &&
                               !record.resource_name.empty() &&
                               record.resource_name != std::to_string(self_.value());
    return is_of_another ? std::nullopt : std::optional<MetadataRecord>(record);
  }
  std::optional<MetadataRecord> operator()(protocol::ProducerIdsRecord record) const {
    record.broker_id = self_.value();
    return record;
  }
  std::optional<MetadataRecord> operator()(const protocol::RegisterControllerRecord&) const {
    return std::nullopt;
  }
  template <class Other>
  std::optional<MetadataRecord> operator()(const Other& record) const {
    return record;
  }

 private:
  bool HasAny(const TopicImage& topic) const {
    return IsInternalTopic(topic.name) ||
           std::ranges::any_of(topic.partitions, [this](const PartitionImage& partition) {
             return partition.HasReplica(self_);
           });
  }

  const MetadataImage& cluster_;
  const BrokerId self_;
};

void TellWhatIsLeftOut(const MetadataImage& cluster, BrokerId self) {
  for (const auto& [name, topic] : cluster.topics()) {
    std::string missing;
    for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
      if (topic->partitions[i].HasReplica(self)) continue;
      missing += (missing.empty() ? "" : ",") + std::to_string(i);
    }
    LOG_IF(WARNING, !missing.empty())
        << "standalone: skipping partitions without a local replica topic=" << name
        << " partitions=" << missing;
  }
}

// Of a broker that is in no cluster, or not yet.
Status TakeBack(engine::MetadataLog& log) {
  GNEISS_ASSIGN_OR_RETURN(const JoinState joining, ReadJoinState(log));
  if (joining.step == JoinState::Step::kNone) return {};
  if (joining.step != JoinState::Step::kMakeTopics) {
    return CannotLeave("the data are being migrated to cluster " + joining.cluster_id +
                       ": let gneiss run --join finish that first");
  }
  LOG(WARNING) << "standalone: the migration to cluster " << joining.cluster_id
               << " is aborted; topics already created there are empty";
  return WriteJoinState(log, {});
}

// After a crash the broker's checkpoint is up to a minute old, while a voter has the log itself.
Result<MetadataImagePtr> LatestClusterImage(engine::MetadataLog& log, const LeaveOptions& options) {
  GNEISS_ASSIGN_OR_RETURN(const MetadataSnapshots::Replayed kept, ReplayLog(log));
  const auto voter = ReadVoterLog(options.engine.metadata_dir);
  LOG_IF(WARNING, !voter) << "standalone: cannot use the quorum store error="
                          << voter.error().detail;
  if (!voter || !*voter) return kept.image;
  const auto own_epoch = [&](const MetadataImage& image) {
    const BrokerImage* const self = image.FindBroker(options.config.node_id);
    return self == nullptr ? -1 : self->epoch;
  };
  // The store is stale if the node has run as a mere broker since.
  return own_epoch(*(*voter)->image) >= own_epoch(*kept.image) ? (*voter)->image : kept.image;
}

// The next start finds the broker alone once its log and, after it, its properties say so.
Status MakeLogOfOneAlone(engine::MetadataLog& log, const LeaveOptions& options) {
  const BrokerId self = options.config.node_id;
  GNEISS_ASSIGN_OR_RETURN(const JoinState joining, ReadJoinState(log));
  if (joining.step != JoinState::Step::kNone) {
    const std::string why =
        joining.step == JoinState::Step::kKeepImage
            ? "the data directory has no checkpoint yet of the metadata of cluster "
            : "group offsets are being migrated to cluster ";
    return CannotLeave(why + joining.cluster_id + ": start the broker there once more");
  }
  GNEISS_ASSIGN_OR_RETURN(const std::string node, log.GetProperty(kNodeIdProperty));
  if (node != std::to_string(self.value())) {
    return CannotLeave("the data directory belongs to node " + node + ": set node.id=" + node);
  }
  GNEISS_ASSIGN_OR_RETURN(const MetadataImagePtr cluster, LatestClusterImage(log, options));
  if (!cluster->brokers().contains(self)) {
    return CannotLeave(
        "the data directory has no checkpoint of the cluster metadata yet: start this version in "
        "the cluster once");
  }
  GNEISS_ASSIGN_OR_RETURN(const MetadataImagePtr alone, ImageOfOneAlone(*cluster, self));
  TellWhatIsLeftOut(*cluster, self);
  return ReplaceLog(log, *DetachedFromBucket(alone));
}

// The broker may later join a cluster with another id.
void RemoveFormattedClusterId(const BrokerConfig& config) {
  std::error_code error;
  if (config.metadata_log_dir)
    std::filesystem::remove(*config.metadata_log_dir / kBootstrapFile, error);
  for (const std::filesystem::path& log_dir : config.log_dirs)
    std::filesystem::remove(log_dir / kBootstrapFile, error);
}

// A former voter must not return to a quorum with this log.
Status RetireVoter(const BrokerConfig& config) {
  if (!HasQuorumDirectory(config)) return {};
  const std::filesystem::path store = QuorumDirectoryOf(config);
  std::error_code error;
  std::filesystem::remove(store.parent_path() / kBootstrapFile, error);
  return engine::MakeQuorumStore(store)->SetAside();
}

}  // namespace

Result<MetadataImagePtr> ImageOfOneAlone(const MetadataImage& cluster, BrokerId self) {
  MetadataFold fold;
  const AloneRecords alone(cluster, self);
  GNEISS_RETURN_IF_ERROR(VisitSnapshotRecords(cluster, [&](const MetadataRecord& record) -> Status {
    const std::optional<MetadataRecord> kept = std::visit(alone, record);
    return kept ? fold.Apply(cluster.offset(), *kept) : Status();
  }));
  return fold.Publish();
}

Status LeaveCluster(const LeaveOptions& options) {
  GNEISS_ASSIGN_OR_RETURN(std::unique_ptr<engine::Engine> engine,
                          engine::Engine::Open(options.engine));
  engine::MetadataLog& log = engine->metadata_log();
  const bool is_member = log.GetProperty(kNodeIdProperty).has_value();
  if (!log.GetProperty(kClusterIdProperty) && HasQuorumDirectory(options.config)) {
    GNEISS_RETURN_IF_ERROR(engine->Close());
    return CannotLeave("the data directory belongs to a controller and has no broker's data");
  }
  const Status ready = is_member ? MakeLogOfOneAlone(log, options) : TakeBack(log);
  const Status closed = engine->Close();
  engine.reset();  // with its claim to the directories
  GNEISS_RETURN_IF_ERROR(ready);
  GNEISS_RETURN_IF_ERROR(closed);
  GNEISS_RETURN_IF_ERROR(RetireVoter(options.config));
  if (!is_member) return {};
  RemoveFormattedClusterId(options.config);
  TakeCleanStop(options.config.log_dirs);  // it would prove nothing to the cluster any more
  for (const auto& log_dir : options.config.log_dirs) {
    GNEISS_RETURN_IF_ERROR(engine::RemoveMembership(log_dir));
  }
  return engine::Rebind({.data_dirs = options.engine.data_dirs,
                         .metadata_dir = options.engine.metadata_dir,
                         .topics = {},
                         .producers_from = ProducerId(0),
                         .properties = {{kNodeIdProperty, std::nullopt},
                                        {kCheckpointOffsetProperty, std::nullopt},
                                        {kPreservedCheckpointProperty, std::nullopt}}});
}

}  // namespace gneiss::server
