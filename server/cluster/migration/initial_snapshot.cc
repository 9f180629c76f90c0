// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/migration/initial_snapshot.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <variant>

#include <glog/logging.h>

#include "protocol/base/clock.h"
#include "server/cluster/controller/features.h"
#include "server/cluster/controller/snapshot_records.h"
#include "server/cluster/controller/tiering_plan.h"
#include "server/cluster/controller/topic_clone.h"
#include "server/cluster/raft/snapshot_builder.h"
#include "server/config/broker_config_parser.h"
#include "server/metadata/metadata_fold.h"
#include "server/metadata/metadata_records.h"
#include "server/metadata/metadata_recovery.h"
#include "server/metadata/metadata_version.h"
#include "server/metadata/recovery_plan.h"

namespace gneiss::server {
namespace {

constexpr std::int64_t kProducerIdGap = 1'000'000'000;
constexpr std::int64_t kOffsetGap = 1'000'000'000;  // broker epochs are offsets

// May change the record. False drops it.
using RecordRewrite = std::function<bool(MetadataRecord&)>;

Result<RaftSnapshot> BuildInitialSnapshot(const SourceLog& source, const RecordRewrite& rewrite) {
  if (source.image->FeatureLevel(kMetadataVersionFeature) == 0) {
    return Fail(Errc::kInvalidArgument, "the metadata log is empty");
  }
  if (source.last_epoch.value() > std::numeric_limits<std::int32_t>::max() - 2 * kEpochGap) {
    return Fail(Errc::kCorrupt, "the epoch of the metadata log is out of range");
  }
  SnapshotBuilder snapshot(source.end_offset + 1, source.last_epoch + kEpochGap,
                           Clock::System().WallMs());
  const MetadataImagePtr image = source.is_copy ? DetachedFromBucket(source.image) : source.image;
  GNEISS_RETURN_IF_ERROR(VisitSnapshotRecords(*image, [&](MetadataRecord record) -> Status {
    const auto* const feature = std::get_if<protocol::FeatureLevelRecord>(&record);
    if (feature != nullptr && feature->name == kKraftVersionFeature) return {};
    // The new controllers register themselves.
    if (std::holds_alternative<protocol::RegisterControllerRecord>(record)) return {};
    if (!rewrite(record)) return {};
    GNEISS_ASSIGN_OR_RETURN(const std::string bytes,
                            EncodeMetadataRecord(record, source.image->metadata_version()));
    snapshot.Add(bytes);
    return {};
  }));
  return snapshot.Finish();
}

void FenceRegistration(MetadataRecord& record) {
  if (auto* const broker = std::get_if<protocol::RegisterBrokerRecord>(&record)) {
    broker->fenced = true;
  }
}

bool IsStandaloneOnly(const protocol::ConfigRecord& config) {
  if (config.name == kCloneSourceConfig || config.name == kCloneAtConfig) return true;
  if (std::ranges::count(kListenerSettings, config.name) == 0) return false;
  LOG(WARNING) << "deleting a dynamic config that only a standalone broker supports name="
               << config.name;
  return true;
}

}  // namespace

Result<RaftSnapshot> MigrationSnapshot(const SourceLog& source) {
  return BuildInitialSnapshot(source, [](MetadataRecord&) { return true; });
}

Result<RaftSnapshot> StandaloneSnapshot(const SourceLog& source) {
  return BuildInitialSnapshot(source, [&](MetadataRecord& record) {
    FenceRegistration(record);
    if (auto* const partition = std::get_if<protocol::PartitionRecord>(&record)) {
      partition->leader = source.node_id.value();
      partition->replicas = partition->isr = {partition->leader};
      partition->directories = {Uuid()};  // the broker reports them, under new ids
      ++partition->leader_epoch;
    }
    const auto* const config = std::get_if<protocol::ConfigRecord>(&record);
    return config == nullptr || !IsStandaloneOnly(*config);
  });
}

Result<RaftSnapshot> RecoverySnapshot(const SourceLog& source) {
  MetadataFold fold(*source.image);
  protocol::ProducerIdsRecord ids;
  ids.next_producer_id = source.image->next_producer_id() + kProducerIdGap;
  GNEISS_RETURN_IF_ERROR(fold.Apply(source.end_offset, ids));
  const auto recovery =
      ClusterConfigRecord(kRecoveryKey, std::to_string(source.end_offset.value()));
  GNEISS_RETURN_IF_ERROR(fold.Apply(source.end_offset, recovery));
  SourceLog advanced = source;
  advanced.image = fold.Publish();
  advanced.end_offset = source.end_offset + kOffsetGap;
  return BuildInitialSnapshot(advanced, [&](MetadataRecord& record) {
    FenceRegistration(record);
    if (auto* const partition = std::get_if<protocol::PartitionRecord>(&record)) {
      partition->leader = -1;
      partition->leader_epoch += kEpochGap;
      partition->partition_epoch += kEpochGap;
      partition->isr.clear();
      partition->eligible_leader_replicas.reset();
      if (source.image->metadata_version() >= kElrRecordsSince) {
        partition->last_known_elr = {kUnknownIsr.value()};
      }
    }
    return true;
  });
}

}  // namespace gneiss::server
