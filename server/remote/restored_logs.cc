// SPDX-License-Identifier: Apache-2.0
#include "server/remote/restored_logs.h"

#include <glog/logging.h>

#include "engine/api/await_log.h"
#include "engine/api/producer_list.h"
#include "server/base/internal_topic_names.h"
#include "server/coordinator/group/records/group_replay.h"
#include "server/coordinator/runtime/coordinator_log.h"
#include "server/replica/partitions/transaction_markers.h"

namespace gneiss::server::remote {
namespace {

using LoweredOffsets = std::vector<std::pair<TopicPartition, CommittedOffset>>;

LoweredOffsets OffsetsBeyondEnds(const ReplayedGroup& group, const RestoredLogs& logs) {
  LoweredOffsets lowered;
  group.offsets.ForEach([&](const std::string& topic, PartitionId id, CommittedOffset committed) {
    const auto log = logs.find({topic, id});
    if (log == logs.end() || committed.offset <= log->second->offsets().log_end) return;
    committed.offset = log->second->offsets().log_end;
    committed.leader_epoch = kNoLeaderEpoch;
    lowered.emplace_back(log->first, std::move(committed));
  });
  return lowered;
}

Result<std::size_t> LowerOffsetsIn(engine::PartitionLog& log, const RestoredLogs& logs) {
  GroupReplay replay;
  GNEISS_RETURN_IF_ERROR(ForEachBatch(log, [&](const auto& batch) { return replay.Add(batch); }));
  std::size_t count = 0;
  for (const auto& [name, group] : replay.Take()) {
    for (const auto& [tp, committed] : OffsetsBeyondEnds(group, logs)) {
      GNEISS_ASSIGN_OR_RETURN(const auto record, OffsetRecord(name, tp, committed));
      GNEISS_ASSIGN_OR_RETURN(auto batch,
                              MakeCoordinatorBatch({record}, {}, Clock::System().WallMs()));
      GNEISS_RETURN_IF_ERROR(engine::AwaitLog<engine::AppendResult>(
          [&](auto done) { log.Append(std::move(batch), std::move(done)); }));
      ++count;
    }
  }
  GNEISS_RETURN_IF_ERROR(engine::AwaitLog([&](auto done) { log.Sync(std::move(done)); }));
  return count;
}

}  // namespace

Status ForgetTransactions(const RestoredLogs& logs) {
  for (const auto& [tp, log] : logs) {
    if (const Offset end = log->offsets().log_end; tp.topic == kTransactionTopic && end > Offset(0))
      GNEISS_RETURN_IF_ERROR(
          engine::AwaitLog<Offset>([&](auto done) { log->AdvanceLogStart(end, std::move(done)); }));
    for (const engine::ActiveProducer& producer : engine::CachedProducers(*log)) {
      if (producer.current_txn_start_offset == kNoOffset) continue;
      const TransactionMarker marker{.producer_id = producer.producer_id,
                                     .producer_epoch = producer.producer_epoch,
                                     .coordinator_epoch = std::max(0, producer.coordinator_epoch)};
      GNEISS_RETURN_IF_ERROR(engine::AwaitLog<engine::AppendResult>([&](auto done) {
        log->Append(MakeMarkerBatch(marker, {}, Clock::System().WallMs()), {.sync = true},
                    std::move(done));
      }));
    }
  }
  return {};
}

Status LowerGroupOffsets(const RestoredLogs& logs) {
  std::size_t lowered = 0;
  for (const auto& [tp, log] : logs) {
    if (tp.topic != kOffsetsTopic || log->offsets().log_end == Offset(0)) continue;
    GNEISS_ASSIGN_OR_RETURN(const std::size_t count, LowerOffsetsIn(*log, logs));
    lowered += count;
  }
  LOG_IF(WARNING, lowered > 0) << "restore: lowered group offsets to the log ends offsets="
                               << lowered;
  return {};
}

}  // namespace gneiss::server::remote
