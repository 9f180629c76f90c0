// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/offset_for_leader_epoch.h"

#include <optional>
#include <string>
#include <utility>

#include "engine/api/log_gaps.h"
#include "server/base/error_mapping.h"
#include "server/base/loops/storage_pool.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"
#include "server/replica/partitions/partition_lookup.h"

namespace gneiss::server {

namespace {

using protocol::OffsetForLeaderEpochRequest;
using protocol::OffsetForLeaderEpochResponse;

boost::asio::awaitable<engine::EpochEnd> EndForConsumer(Broker& broker, PartitionPtr partition,
                                                        LeaderEpoch epoch) {
  auto end = engine::EndOfEpochForConsumer(*partition->log, epoch, engine::ReadTier::kMemory);
  if (!end) {
    auto work = [partition, epoch] {
      return engine::EndOfEpochForConsumer(*partition->log, epoch, engine::ReadTier::kAll);
    };
    end = co_await broker.storage().Run(std::move(work));
  }
  co_return *end;
}

boost::asio::awaitable<OffsetForLeaderEpochResponse::EpochEndOffset> EndOf(
    Broker& broker, const PartitionFinder& finder, BrokerId replica, const std::string& topic,
    const OffsetForLeaderEpochRequest::OffsetForLeaderPartition& asked) {
  OffsetForLeaderEpochResponse::EpochEndOffset answer;
  answer.partition = asked.partition;
  const PartitionLookup found = finder.FindInEpoch(topic, PartitionId(asked.partition),
                                                   LeaderEpoch(asked.current_leader_epoch));
  answer.error_code = ToWire(found.error);
  if (found.error != ErrorCode::kNone) co_return answer;
  const LeaderEpoch epoch(asked.leader_epoch);
  const engine::EpochEnd end = replica >= BrokerId(0)
                                   ? found.partition->log->EndOffsetForEpoch(epoch)
                                   : co_await EndForConsumer(broker, found.partition, epoch);
  answer.leader_epoch = end.leader_epoch.value();
  answer.end_offset = end.end_offset.value();
  co_return answer;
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
  for (Request::OffsetForLeaderTopic& topic : request.topics) {
    auto& topic_answer = response.topics.emplace_back();
    for (const Request::OffsetForLeaderPartition& partition : topic.partitions) {
      topic_answer.partitions.push_back(
          co_await EndOf(broker, finder, BrokerId(request.replica_id), topic.topic, partition));
    }
    topic_answer.topic = std::move(topic.topic);
  }
  co_return response;
}

}  // namespace gneiss::server
