// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/migration/broker_log.h"

#include <algorithm>
#include <cstdint>
#include <limits>

#include <glog/logging.h>

#include "server/base/text.h"
#include "server/cluster/controller/join_state.h"
#include "server/cluster/controller/leader_epoch.h"
#include "server/cluster/controller/log_replay.h"
#include "server/cluster/controller/node_properties.h"
#include "server/cluster/member/metadata_batches.h"
#include "server/cluster/member/metadata_checkpoint.h"
#include "server/cluster/migration/initial_snapshot.h"
#include "server/cluster/migration/preserved_checkpoint.h"
#include "server/metadata/metadata_fold.h"
#include "server/metadata/metadata_recovery.h"

namespace gneiss::server {
namespace {

constexpr std::int64_t kProducerIdsPerSecond = 100'000;

Status AdvanceByClock(SourceLog& source) {
  protocol::ProducerIdsRecord ids;
  ids.next_producer_id =
      source.image->next_producer_id() + source.clock_epoch.value() * kProducerIdsPerSecond;
  MetadataFold fold(*source.image);
  GNEISS_RETURN_IF_ERROR(fold.Apply(source.end_offset, ids));
  fold.RaiseLeaderEpochs(source.clock_epoch);
  source.image = fold.Publish();
  return {};
}

// Only during a recovery: at other times the copy may be long outdated.
Status PreferPreservedCheckpoint(engine::MetadataLog& log, SourceLog& source) {
  // It must outrank what other nodes have stored of the log that it replaces.
  constexpr std::int64_t kReplacedLogGap = 100'000'000;
  GNEISS_ASSIGN_OR_RETURN(EncodedCheckpoint preserved, ReadPreservedCheckpoint(log));
  if (preserved.offset < Offset(0)) return {};
  const MetadataImagePtr replaced = source.image;
  const bool is_used = IsInRecovery(*replaced);
  LOG(WARNING) << "--found: " << (is_used ? "using" : "gneiss.recovery was not set, so ignoring")
               << " the preserved metadata checkpoint offset=" << preserved.offset;
  if (!is_used) return {};
  preserved.offset = std::max(preserved.offset, source.end_offset) + kReplacedLogGap;
  GNEISS_RETURN_IF_ERROR(AdoptCheckpoint(preserved, source));
  // Records may have been written with the producer ids and leader epochs of that log.
  MetadataFold fold(*source.image);
  protocol::ProducerIdsRecord ids;
  ids.next_producer_id =
      std::max(replaced->next_producer_id(), source.image->next_producer_id()) + 1;
  GNEISS_RETURN_IF_ERROR(fold.Apply(source.end_offset, ids));
  LeaderEpoch epoch(0);
  for (const auto& [name, topic] : replaced->topics()) {
    for (const PartitionImage& partition : topic->partitions)
      epoch = std::max(epoch, partition.leader_epoch);
  }
  fold.RaiseLeaderEpochs(epoch);
  source.image = fold.Publish();
  return {};
}

}  // namespace

Result<SourceLog> ReadBrokerLog(engine::MetadataLog& log, TimestampMs now) {
  GNEISS_ASSIGN_OR_RETURN(const JoinState joining, ReadJoinState(log));
  if (joining.step != JoinState::Step::kNone) {
    return Fail(Errc::kInvalidArgument, "the data directory is being migrated to cluster " +
                                            joining.cluster_id + ": resume with gneiss run --join");
  }
  GNEISS_RETURN_IF_ERROR(CheckIsNotBeingRestored(log));
  GNEISS_ASSIGN_OR_RETURN(const LeaderEpoch seconds, BeginLeaderEpoch(log, now));
  GNEISS_ASSIGN_OR_RETURN(const auto replayed, ReplayLog(log, seconds));
  const MetadataImage& image = *replayed.image;
  if (image.brokers().empty()) {
    return Fail(Errc::kInvalidArgument, "the data directory has no cluster metadata");
  }
  // No broker can continue from an offset of the old log.
  SourceLog source{.node_id = image.brokers().begin()->first,
                   .image = replayed.image,
                   .epoch_ends = {RaftEpochEnd()}};
  GNEISS_ASSIGN_OR_RETURN(source.cluster_id, log.GetProperty(kClusterIdProperty));
  for (const auto& [id, broker] : image.brokers()) {
    source.end_offset = std::max(source.end_offset, Offset(broker.epoch + 1));
  }
  const Result<std::string> member = log.GetProperty(kNodeIdProperty);
  if (!member) return source;

  source.node_id = BrokerId(ParseNumber<std::int32_t>(*member).value_or(-1));
  source.last_epoch = source.clock_epoch = seconds;
  for (const auto& [id, controller] : image.controllers()) source.voters.insert(id);
  source.end_offset = CheckpointOffset(log, image) + 1;
  GNEISS_RETURN_IF_ERROR(AdvanceByClock(source));
  GNEISS_RETURN_IF_ERROR(PreferPreservedCheckpoint(log, source));
  return source;
}

Result<EncodedCheckpoint> EncodeCheckpoint(engine::MetadataLog& log) {
  GNEISS_ASSIGN_OR_RETURN(const JoinState joining, ReadJoinState(log));
  if (joining.step != JoinState::Step::kNone || !log.GetProperty(kNodeIdProperty))
    return EncodedCheckpoint();
  GNEISS_ASSIGN_OR_RETURN(const auto replayed, ReplayLog(log));
  if (replayed.image->brokers().empty()) return EncodedCheckpoint();
  GNEISS_ASSIGN_OR_RETURN(const RaftSnapshot snapshot,
                          MigrationSnapshot({.image = replayed.image}));
  return EncodedCheckpoint{CheckpointOffset(log, *replayed.image), snapshot.data};
}

Status AdoptCheckpoint(const EncodedCheckpoint& checkpoint, SourceLog& source) {
  constexpr Offset kOffsetMax(std::numeric_limits<std::int64_t>::max() / 2);
  MetadataFold fold;
  GNEISS_ASSIGN_OR_RETURN(const ReadBatches read,
                          ApplyBatches(checkpoint.data.view(), kOffsetMax, fold, nullptr));
  if (read.bytes != checkpoint.data.size() || checkpoint.offset > kOffsetMax) {
    return Fail(Errc::kCorrupt, "the checkpoint is truncated, or its offset is out of range");
  }
  source.image = fold.Publish();
  source.end_offset = checkpoint.offset + 1;
  return source.clock_epoch > LeaderEpoch(0) ? AdvanceByClock(source) : Status();
}

}  // namespace gneiss::server
