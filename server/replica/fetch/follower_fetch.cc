// SPDX-License-Identifier: Apache-2.0
#include "server/replica/fetch/follower_fetch.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "server/base/error_mapping.h"
#include "server/net/dispatch/access_of.h"
#include "server/replica/fetch/fetch_messages.h"
#include "server/replica/fetch/follower_read.h"

namespace gneiss::server {

namespace asio = boost::asio;

namespace {

using protocol::FetchRequest;
using protocol::FetchResponse;

BrokerId ReplicaOf(const FetchRequest& request) {
  return BrokerId(std::max(request.replica_id, request.replica_state.replica_id));
}

// Followers look for the code of each partition.
FetchResponse RefuseAll(const FetchRequest& request, ErrorCode error) {
  FetchResponse response;
  for (const FetchRequest::FetchTopic& topic : request.topics) {
    auto& refused = response.responses.emplace_back();
    refused.topic = topic.topic;
    refused.topic_id = topic.topic_id;
    for (const FetchRequest::FetchPartition& partition : topic.partitions) {
      auto& answer = refused.partitions.emplace_back();
      answer.partition_index = partition.partition;
      answer.error_code = ToWire(error);
      answer.high_watermark = kNoOffset.value();
      answer.records.emplace();
    }
  }
  return response;
}

FetchResponse FetchRefused(ErrorCode error) {
  FetchResponse response;
  response.error_code = ToWire(error);
  return response;
}

}  // namespace

bool IsFromFollower(const FetchRequest& request) { return ReplicaOf(request) >= BrokerId(0); }

asio::awaitable<FetchResponse> HandleFollowerFetch(RequestContext& ctx, FetchRequest request) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kClusterAction)) {
    co_return RefuseAll(request, ErrorCode::kTopicAuthorizationFailed);
  }
  // Brokers that name topics are older than the controllers that this one works with: they are not
  // of its cluster.
  if (ctx.version() < kFirstFetchWithTopicIds) {
    co_return RefuseAll(request, ErrorCode::kNotLeaderOrFollower);
  }
  FetchSessionRequest named = ReadFetchSession(request, ctx.version());
  auto news = co_await ReadForFollower(ctx, {.replica = ReplicaOf(request),
                                             .replica_epoch = request.replica_state.replica_epoch,
                                             .session_id = request.session_id,
                                             .session_epoch = request.session_epoch,
                                             .wanted = std::move(named.wanted),
                                             .forgotten = std::move(named.forgotten),
                                             .max_bytes = request.max_bytes,
                                             .max_wait_ms = request.max_wait_ms});
  if (!news) co_return FetchRefused(news.error());
  FollowerRead& look = news->look;
  FetchResponse response;
  response.session_id = news->session_id;
  FetchAnswerWriter writer(ctx, look.finder, response);
  for (std::size_t i = 0; i < look.items.size(); ++i) {
    if (news->must_send[i]) writer.Add(look.items[i], std::move(look.answers[i]));
  }
  co_return response;
}

}  // namespace gneiss::server
