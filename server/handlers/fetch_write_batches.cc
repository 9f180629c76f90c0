// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/fetch_write_batches.h"

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "engine/api/shipped_batches.h"
#include "server/base/error_mapping.h"
#include "server/net/dispatch/access_of.h"
#include "server/replica/fetch/follower_read.h"

namespace gneiss::server {

namespace asio = boost::asio;

namespace {

using protocol::FetchWriteBatchesRequest;
using protocol::FetchWriteBatchesResponse;

FetchWriteBatchesResponse WithError(ErrorCode error) {
  FetchWriteBatchesResponse response;
  response.error_code = ToWire(error);
  return response;
}

FetchTopicPtr TopicOf(const Uuid& id) {
  return std::make_shared<const FetchTopic>(FetchTopic{.name = {}, .id = id});
}

std::vector<FetchTarget> WantedIn(const FetchWriteBatchesRequest& request) {
  std::vector<FetchTarget> targets;
  targets.reserve(request.partitions.size());
  for (const FetchWriteBatchesRequest::WantedPartition& partition : request.partitions) {
    const bool is_same = !targets.empty() && targets.back().topic->id == partition.topic_id;
    targets.push_back({.topic = is_same ? targets.back().topic : TopicOf(partition.topic_id),
                       .partition = PartitionId(partition.partition),
                       .current_leader_epoch = LeaderEpoch(partition.leader_epoch),
                       .fetch_offset = Offset(partition.fetch_offset),
                       .last_fetched_epoch = LeaderEpoch(partition.last_fetched_epoch),
                       .partition_max_bytes = partition.max_bytes,
                       .log_start = Offset(partition.log_start_offset),
                       .known_watermark = Offset(partition.high_watermark),
                       .slot = partition.slot});
  }
  return targets;
}

std::vector<ForgottenTarget> ForgottenIn(const FetchWriteBatchesRequest& request) {
  std::vector<ForgottenTarget> targets;
  for (const FetchWriteBatchesRequest::ForgottenPartition& partition :
       request.forgotten_partitions) {
    targets.push_back({TopicOf(partition.topic_id), PartitionId(partition.partition)});
  }
  return targets;
}

// What is told of one partition; its records go to those of the others.
FetchWriteBatchesResponse::ToldPartition Told(const FetchItem& item, const FetchedPartition& answer,
                                              const Clock& clock,
                                              std::vector<engine::ShippedBatch>& shipped) {
  const FetchTarget& target = *item.target;
  FetchWriteBatchesResponse::ToldPartition told;
  told.slot = target.slot;
  told.error_code = ToWire(answer.error);
  told.high_watermark = answer.high_watermark.value();
  told.log_start_offset = answer.log_start_offset.value();
  if (answer.diverging_epoch) {
    told.diverging_epoch = {answer.diverging_epoch->leader_epoch.value(),
                            answer.diverging_epoch->end_offset.value()};
  }
  Offset next = target.fetch_offset;
  for (SharedBytes batch : answer.view.batches) {
    told.has_gaps = told.has_gaps || BaseOffsetOf(batch) > next;
    next = OffsetBehind(batch);
    shipped.push_back({.slot = target.slot, .last_offset = next - 1, .bytes = std::move(batch)});
  }
  if (next > target.fetch_offset && target.fetch_offset < answer.high_watermark) {
    const engine::Arrival arrival = item.partition->log->ArrivalOf(target.fetch_offset, next);
    told.arrival = {clock.WallMs(), arrival.time, arrival.lag_ms};
  }
  return told;
}

}  // namespace

asio::awaitable<FetchWriteBatchesHandler::Response> FetchWriteBatchesHandler::Handle(
    RequestContext& ctx, Request request) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kClusterAction)) {
    co_return WithError(ErrorCode::kClusterAuthorizationFailed);
  }
  auto news = co_await ReadForFollower(
      ctx, {.replica = BrokerId(request.replica_id),
            .replica_epoch = request.replica_epoch,
            .session_id = request.session_id,
            .session_epoch = request.session_epoch,
            .wanted = WantedIn(request),
            .forgotten = ForgottenIn(request),
            .last = request.answer_lost ? ReplicaFeed::LastAnswer::kLost
                                        : ReplicaFeed::LastAnswer::kWritten,
            .max_bytes = request.max_bytes,
            .max_wait_ms = request.max_wait_ms});
  if (!news) co_return WithError(news.error());
  FollowerRead& look = news->look;
  Response response;
  response.session_id = news->session_id;
  response.session_epoch = request.session_epoch;
  std::vector<engine::ShippedBatch> shipped;
  for (std::size_t i = 0; i < look.items.size(); ++i) {
    if (!news->must_send[i]) continue;
    response.partitions.push_back(
        Told(look.items[i], look.answers[i], ctx.broker().clock(), shipped));
  }
  for (const SharedBytes& piece : engine::PackShippedBatches(shipped)) {
    response.write_batch.Append(piece);
  }
  co_return response;
}

}  // namespace gneiss::server
