// SPDX-License-Identifier: Apache-2.0
#include "server/registry/service/schemas_leader.h"

#include <algorithm>
#include <future>

#include <glog/logging.h>

#include "engine/api/aborted_in_view.h"
#include "server/coordinator/runtime/coordinator_log.h"
#include "server/replica/replication/replica_set.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kSchemasFetchBytes = std::size_t{1} << 20;
// A writer that does not retry within this time loses its place in the queue.
constexpr std::chrono::milliseconds kSchemasTurnTimeout{100};

SchemasLeader::Response SyncSchemasError(ErrorCode code) {
  SchemasLeader::Response response;
  response.error_code = ToWire(code);
  return response;
}

Result<SchemasLeader::Response> ReadOnce(const engine::PartitionLog& log,
                                         const engine::LogOffsets& offsets, Offset from) {
  SchemasLeader::Response response;
  if (from < offsets.log_start) {
    LOG_EVERY_T(WARNING, 60) << "schema registry: retention or DeleteRecords has removed the start "
                                "of the topic, so schemas may be missing log_start_offset="
                             << offsets.log_start.value();
  }
  Offset next = std::max(from, offsets.log_start);
  if (next < offsets.last_stable) {
    const engine::ReadLimits limits{.bytes_max = kSchemasFetchBytes,
                                    .upper_bound = offsets.last_stable};
    GNEISS_ASSIGN_OR_RETURN(const engine::ReadView view, log.Read(next, limits));
    if (view.batches.empty()) next = offsets.last_stable;
    for (const SharedBytes& batch : view.batches) {
      GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(batch.view()));
      next = header.next_offset();
      if (header.is_control() || engine::IsAbortedBatch(log, view, header)) continue;
      response.batches.emplace_back().data = batch;
    }
  }
  response.next_offset = next.value();
  response.last_fetched_epoch = log.EpochAt(next - 1).value();
  response.last_stable_offset = offsets.last_stable.value();
  response.clean_offset = std::min(offsets.clean_end, offsets.last_stable).value();
  return response;
}

// With an fsync: an id that a power failure took from the log would be given again.
Status AppendSchemas(const Partition& partition, const SchemasLeader::Request& request,
                     TimestampMs now) {
  std::vector<CoordinatorRecord> records;
  for (const auto& record : request.records) {
    records.emplace_back().key = record.key.text();
    if (record.value) records.back().value = record.value->text();
  }
  GNEISS_ASSIGN_OR_RETURN(auto batch, MakeCoordinatorBatch(records, *partition.config, now));
  std::promise<Result<engine::AppendResult>> promise;
  auto future = promise.get_future();
  partition.log->Append(std::move(batch), {.as = partition.leader_epoch, .sync = true},
                        [done = std::move(promise)](Result<engine::AppendResult> result) mutable {
                          done.set_value(std::move(result));
                        });
  GNEISS_RETURN_IF_ERROR(future.get());
  return {};
}

}  // namespace

Result<SchemasLeader::Response> ReadSchemas(const engine::PartitionLog& log, Offset from) {
  while (true) {
    const engine::LogOffsets before = log.offsets();
    Result<SchemasLeader::Response> response = ReadOnce(log, before, from);
    if (!engine::WereRecordsRemoved(from, before, log.offsets())) return response;
  }
}

PartitionPtr SchemasLeader::LedPartition(const Uuid& topic_id) const {
  PartitionPtr partition = partitions_.Find(topic_, PartitionId(0));
  if (partition == nullptr || partition->topic_id != topic_id) return nullptr;
  // One of them may register the id that the next writer would choose.
  if (partition->log->offsets().has_earlier_writes) return nullptr;
  if (partition->replicas != nullptr &&
      partition->log->offsets().high_watermark < partition->replicas->epoch_start()) {
    return nullptr;
  }
  if (partition->replicas != nullptr && may_be_deposed_(*partition->replicas)) return nullptr;
  return partition;
}

SchemasLeader::Response SchemasLeader::Sync(const Request& request) {
  const PartitionPtr partition = LedPartition(request.topic_id);
  if (partition == nullptr || partition->leader_epoch < LeaderEpoch(request.leader_epoch)) {
    return SyncSchemasError(ErrorCode::kNotLeaderOrFollower);
  }
  const engine::PartitionLog& log = *partition->log;
  const Offset offset(request.offset);
  if (request.offset < 0 || offset > log.offsets().log_end ||
      log.EpochAt(offset - 1) != LeaderEpoch(request.last_fetched_epoch)) {
    return SyncSchemasError(ErrorCode::kOffsetOutOfRange);
  }
  if (!request.records.empty()) return Append(*partition, request);
  Result<Response> response = ReadSchemas(log, offset);
  return response ? std::move(*response) : SyncSchemasError(ToKafka(response.error().code));
}

SchemasLeader::Response SchemasLeader::Append(const Partition& partition, const Request& request) {
  if (LacksReplicas(partition.replicas)) return SyncSchemasError(ErrorCode::kNotEnoughReplicas);
  Response response;
  if (!BeginAppend(partition, request)) return response;
  const Status appended = AppendSchemas(partition, request, clock_.WallMs());
  const MutexLock lock(mutex_);
  is_appending_ = false;
  if (!appended) return SyncSchemasError(ToKafka(appended.error().code));
  response.appended = true;
  return response;
}

bool SchemasLeader::BeginAppend(const Partition& partition, const Request& request) {
  const TimePoint now = clock_.Now();
  const MutexLock lock(mutex_);
  if (const auto own = std::ranges::find(queue_, request.broker_id, &Writer::broker_id);
      own != queue_.end()) {
    own->last_attempt = now;
  } else {
    queue_.push_back({request.broker_id, now});
  }
  std::erase_if(queue_, [now](const Writer& writer) {
    return now - writer.last_attempt > kSchemasTurnTimeout;
  });
  if (is_appending_ || queue_.front().broker_id != request.broker_id ||
      partition.log->offsets().log_end != Offset(request.offset)) {
    return false;
  }
  queue_.erase(queue_.begin());
  is_appending_ = true;
  return true;
}

}  // namespace gneiss::server
