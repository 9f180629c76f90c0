// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/offset_for_leader_epoch.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/api/log_gaps.h"
#include "server/base/error_mapping.h"
#include "server/base/isolation_level.h"
#include "server/handlers/common/confirm_metadata.h"
#include "server/handlers/common/upstream_lookup.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/claim.h"
#include "server/replica/partitions/partition_lookup.h"
#include "server/upstream/upstream.h"

namespace gneiss::server {

namespace {

using protocol::OffsetForLeaderEpochRequest;
using protocol::OffsetForLeaderEpochResponse;

boost::asio::awaitable<engine::EpochEnd> EndForConsumer(const RequestContext& ctx,
                                                        PartitionPtr partition, LeaderEpoch epoch) {
  auto end = engine::EndOfEpochForConsumer(*partition->log, epoch, engine::ReadTier::kMemory);
  if (!end) {
    auto work = [partition, epoch] {
      return engine::EndOfEpochForConsumer(*partition->log, epoch, engine::ReadTier::kAll);
    };
    end = co_await ctx.broker()
              .queues()
              .log_dir(partition->log->log_dir_index())
              .reads.Run(std::move(work), ClaimOf(ctx));
  }
  co_return *end;
}

boost::asio::awaitable<OffsetForLeaderEpochResponse::EpochEndOffset> EndOf(
    const RequestContext& ctx, const PartitionFinder& finder, BrokerId replica,
    const std::string& topic, const OffsetForLeaderEpochRequest::OffsetForLeaderPartition& asked,
    bool& is_confirmed) {
  OffsetForLeaderEpochResponse::EpochEndOffset answer;
  answer.partition = asked.partition;
  const PartitionLookup found = finder.FindInEpoch(topic, PartitionId(asked.partition),
                                                   LeaderEpoch(asked.current_leader_epoch));
  answer.error_code = ToWire(found.error);
  if (found.error != ErrorCode::kNone) co_return answer;
  const LeaderEpoch epoch(asked.leader_epoch);
  if (found.partition->is_replicated() && epoch > found.partition->leader_epoch) {
    // The epoch may be that of a newer leader. "No such epoch" would reset the consumer.
    if (!std::exchange(is_confirmed, true)) co_await ConfirmMetadata(ctx);
    if (ctx.broker().metadata().MayBeStale() ||
        finder.Led(topic, found.partition->tp.partition) != found.partition) {
      answer.error_code = ToWire(ErrorCode::kNotLeaderOrFollower);
      co_return answer;
    }
  }
  const engine::EpochEnd end = replica >= BrokerId(0)
                                   ? found.partition->log->EndOffsetForEpoch(epoch)
                                   : co_await EndForConsumer(ctx, found.partition, epoch);
  answer.leader_epoch = end.leader_epoch.value();
  answer.end_offset = end.end_offset.value();
  co_return answer;
}

// The offsets of a copy are upstream's, whichever local epoch has fetched them. A consumer that is
// ahead of the local log must not take that for a truncation.
boost::asio::awaitable<void> ExtendToUpstreamEnds(RequestContext& ctx,
                                                  OffsetForLeaderEpochResponse& response) {
  std::vector<UpstreamOffsetQuery> queries;
  std::vector<OffsetForLeaderEpochResponse::EpochEndOffset*> answers;
  PartitionTable::Cursor cursor;
  for (auto& topic : response.topics) {
    for (auto& answer : topic.partitions) {
      if (answer.error_code != 0 || answer.end_offset < 0) continue;
      PartitionPtr copy = ctx.broker().partitions().FindNext(
          cursor, topic.topic, PartitionId(answer.partition), /*must_lead=*/true);
      if (copy == nullptr || !copy->config->link.IsCopy()) continue;
      const CopyStatus status = ctx.broker().upstream()->copies().StatusOf(*copy);
      if (status.is_detached) continue;
      answer.end_offset = std::max(copy->log->offsets().log_end, status.upstream_end).value();
      if (status.is_verified && !status.is_behind) continue;
      queries.push_back({.partition = std::move(copy)});
      answers.push_back(&answer);
    }
  }
  if (queries.empty()) co_return;
  UpstreamOffsets ends = co_await ListUpstreamOffsets(ctx, queries, kReadUncommitted);
  for (std::size_t i = 0; i < queries.size(); ++i) {
    const Offset end = ends[queries[i].partition->tp].offset;
    const engine::LogOffsets log = queries[i].partition->log->offsets();
    answers[i]->end_offset = std::max(answers[i]->end_offset, end.value());
    if (end >= Offset(0)) continue;
    const bool is_behind =
        ctx.broker().upstream()->copies().StatusOf(*queries[i].partition).is_behind;
    if (!is_behind) continue;
    // Unknown. An error would keep consumers from the records that the copy holds.
    answers[i]->end_offset = std::numeric_limits<std::int64_t>::max();
    if (log.log_start < log.log_end) continue;
    *answers[i] = {.error_code = ToWire(ErrorCode::kLeaderNotAvailable),
                   .partition = answers[i]->partition};
  }
}

}  // namespace

boost::asio::awaitable<OffsetForLeaderEpochHandler::Response> OffsetForLeaderEpochHandler::Handle(
    RequestContext& ctx, Request request) {
  Broker& broker = ctx.broker();
  const Access access = AccessOf(ctx);
  const MetadataImagePtr image = broker.metadata().image();
  const BrokerId self = broker.config().node_id;
  // Followers ask as well, who need no rights in topics.
  const PartitionFinder finder =
      access.AllowsCluster(AclOperation::kClusterAction)
          ? PartitionFinder(broker.partitions(), image, self)
          : PartitionFinder(broker.partitions(), image, self, access, AclOperation::kDescribe);
  Response response;
  bool is_confirmed = request.replica_id >= 0;  // a follower is not reset
  for (Request::OffsetForLeaderTopic& topic : request.topics) {
    auto& topic_answer = response.topics.emplace_back();
    for (const Request::OffsetForLeaderPartition& partition : topic.partitions) {
      topic_answer.partitions.push_back(co_await EndOf(ctx, finder, BrokerId(request.replica_id),
                                                       topic.topic, partition, is_confirmed));
    }
    topic_answer.topic = std::move(topic.topic);
  }
  if (request.replica_id < 0 && MayAskUpstream(ctx)) co_await ExtendToUpstreamEnds(ctx, response);
  co_return response;
}

}  // namespace gneiss::server
