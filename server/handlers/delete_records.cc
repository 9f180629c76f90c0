// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/delete_records.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "server/base/error_mapping.h"
#include "server/base/loops/completions.h"
#include "server/handlers/common/change_log.h"
#include "server/handlers/common/stays_local.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"
#include "server/replica/partitions/partition_lookup.h"
#include "server/replica/replication/replica_set.h"

namespace gneiss::server {

namespace {

using protocol::DeleteRecordsRequest;
using protocol::DeleteRecordsResponse;
using RecordsDeletion = DeleteRecordsResponse::DeleteRecordsPartitionResult;

constexpr std::int64_t kHighWatermark = -1;
constexpr std::int64_t kNoLowWatermark = -1;
// Followers take over a log start with their fetches, which come twice a second when all is quiet.
constexpr std::chrono::milliseconds kReplicaLookInterval{20};

ErrorCode CheckTopic(const Partition& partition) {
  if (IsInternalTopic(partition.tp.topic)) return ErrorCode::kInvalidTopicException;
  if (partition.config->link.IsCopy()) return ErrorCode::kPolicyViolation;
  // With neither policy this is the only way to free space.
  const TopicConfig& config = *partition.config;
  if (config.cleanup_compact && !config.cleanup_delete) return ErrorCode::kPolicyViolation;
  return ErrorCode::kNone;
}

ErrorCode Check(const PartitionLookup& found, Offset to) {
  if (found.error != ErrorCode::kNone) return found.error;
  if (const ErrorCode error = CheckTopic(*found.partition); error != ErrorCode::kNone) {
    return error;
  }
  return to.value() < kHighWatermark ? ErrorCode::kOffsetOutOfRange : ErrorCode::kNone;
}

// A partition whose log start is on the move.
struct Move {
  PartitionPtr partition;
  Offset to;
  RecordsDeletion* answer = nullptr;  // in the response under way
};

std::vector<Move> PlanMoves(const PartitionFinder& finder, const DeleteRecordsRequest& request,
                            DeleteRecordsResponse& response) {
  std::vector<Move> moves;
  for (const DeleteRecordsRequest::DeleteRecordsTopic& topic : request.topics) {
    if (topic.partitions.empty()) continue;
    auto& topic_answer = response.topics.emplace_back();
    topic_answer.name = topic.name;
    topic_answer.partitions.resize(topic.partitions.size());  // moves point into it
    for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
      const DeleteRecordsRequest::DeleteRecordsPartition& asked = topic.partitions[i];
      RecordsDeletion& answer = topic_answer.partitions[i];
      answer.partition_index = asked.partition_index;
      answer.low_watermark = kNoLowWatermark;
      PartitionLookup found = finder.Find(topic.name, PartitionId(asked.partition_index));
      const Offset to(asked.offset);
      const ErrorCode error = Check(found, to);
      answer.error_code = ToWire(error);
      if (error == ErrorCode::kNone) moves.push_back({std::move(found.partition), to, &answer});
    }
  }
  return moves;
}

bool AwaitsReplicas(const Move& move) {
  const std::shared_ptr<ReplicaSet>& replicas = move.partition->replicas;
  return replicas != nullptr && move.answer->error_code == 0 &&
         replicas->low_watermark() < Offset(move.answer->low_watermark);
}

void RefuseMove(ErrorCode error, const Move& move) {
  move.answer->error_code = ToWire(error);
  move.answer->low_watermark = kNoLowWatermark;
}

// The partition may be led in another epoch by now, which has replicas of its own; or by another
// broker: then that is the answer, and the move has no partition any more.
void LookAgain(const PartitionTable& partitions, Move& move) {
  const PartitionPtr before = std::move(move.partition);
  move.partition = partitions.Find(before->tp.topic, before->tp.partition);
  if (move.partition != nullptr && move.partition->topic_id == before->topic_id) return;
  move.partition = nullptr;
  RefuseMove(ErrorCode::kNotLeaderOrFollower, move);
}

// Waits until the in-sync replicas have let go of the records, too. That is seldom asked for, so
// nobody is told of it: it is looked at again and again.
asio::awaitable<void> WaitForReplicas(RequestContext& ctx, std::vector<Move> moves,
                                      TimePoint deadline) {
  const Clock& clock = ctx.broker().clock();
  while (true) {
    for (Move& move : moves) LookAgain(ctx.broker().partitions(), move);
    std::erase_if(
        moves, [](const Move& move) { return move.partition == nullptr || !AwaitsReplicas(move); });
    if (moves.empty()) co_return;
    if (clock.Now() >= deadline || ctx.closed()) break;
    asio::steady_timer timer(ctx.executor(), kReplicaLookInterval);
    co_await timer.async_wait(asio::as_tuple(asio::use_awaitable));
  }
  for (const Move& move : moves) RefuseMove(ErrorCode::kRequestTimedOut, move);
}

}  // namespace

asio::awaitable<DeleteRecordsHandler::Response> DeleteRecordsHandler::Handle(RequestContext& ctx,
                                                                             Request request) {
  Broker& broker = ctx.broker();
  const Access access = AccessOf(ctx);
  const PartitionFinder finder(broker.partitions(), broker.metadata().image(),
                               broker.config().node_id, access, AclOperation::kDelete);
  Response response;
  const std::vector<Move> moves = PlanMoves(finder, request, response);
  for (const auto& topic : request.topics) {
    if (HasUpstream(ctx) && access.AllowsTopic(AclOperation::kDelete, topic.name))
      WarnOfLocalTopicChange(ctx, topic.name);
  }
  auto starts = Completions<Result<Offset>>::Create(moves.size());
  for (std::size_t i = 0; i < moves.size(); ++i) {
    engine::PartitionLog& log = *moves[i].partition->log;
    const bool all = moves[i].to.value() == kHighWatermark;
    log.AdvanceLogStart(all ? log.offsets().high_watermark : moves[i].to, starts->Slot(i));
  }
  const std::vector<Result<Offset>> results = co_await All(starts);
  for (std::size_t i = 0; i < moves.size(); ++i) {
    if (results[i]) {
      moves[i].answer->low_watermark = results[i]->value();
    } else {
      moves[i].answer->error_code = ToWire(ToKafka(results[i].error().code));
    }
  }
  if (std::ranges::any_of(moves, AwaitsReplicas)) {
    const std::chrono::milliseconds time(std::max(request.timeout_ms, 0));
    co_await WaitForReplicas(ctx, moves, broker.clock().Now() + time);
  }
  LogChanges(ctx, request, response);
  co_return response;
}

}  // namespace gneiss::server
