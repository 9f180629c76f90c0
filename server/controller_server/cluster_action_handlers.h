// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <utility>

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/fetch.h"
#include "protocol/messages/fetch_snapshot.h"
#include "protocol/messages/gneiss/raft_exchange.h"
#include "server/handlers/common/from_client.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/api_server.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// The requests that Raft serves. REQUIRES: they are authorized.
boost::asio::awaitable<protocol::FetchResponse> ServeClusterAction(RequestContext& ctx,
                                                                   protocol::FetchRequest request);
boost::asio::awaitable<protocol::FetchSnapshotResponse> ServeClusterAction(
    RequestContext& ctx, protocol::FetchSnapshotRequest request);
boost::asio::awaitable<protocol::RaftExchangeResponse> ServeClusterAction(
    RequestContext& ctx, protocol::RaftExchangeRequest request);

// One of those, or of NodeApis. Each needs CLUSTER_ACTION on the cluster.
template <class RequestType, class ResponseType,
          std::int16_t kFirstVersion = RequestType::kMinVersion>
struct ClusterActionHandler {
  using Request = RequestType;
  using Response = ResponseType;
  static constexpr ApiKey kKey = static_cast<ApiKey>(Request::kApiKey);
  static constexpr VersionRange kVersions{kFirstVersion, Request::kMaxVersion};
  static constexpr bool kForPeers = kKey == ApiKey::kRaftExchange || kKey == ApiKey::kReportLogEnds;

  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request) {
    if (!AccessOf(ctx).MayCluster(AclOperation::kClusterAction))
      co_return UnauthorizedForCluster<Response>();
    if constexpr (requires { ServeClusterAction(ctx, request); }) {
      co_return co_await ServeClusterAction(ctx, std::move(request));
    } else {
      ControllerRequest who = FromClient(ctx);
      who.connection = ctx.connection_lifetime();
      co_return co_await ctx.server().controller().Submit<Response>(std::move(who),
                                                                    std::move(request));
    }
  }
};

// Earlier versions lack the fields of KRaft (KIP-595).
using ControllerFetchHandler =
    ClusterActionHandler<protocol::FetchRequest, protocol::FetchResponse, 12>;
using FetchSnapshotHandler =
    ClusterActionHandler<protocol::FetchSnapshotRequest, protocol::FetchSnapshotResponse>;
using RaftExchangeHandler =
    ClusterActionHandler<protocol::RaftExchangeRequest, protocol::RaftExchangeResponse>;

}  // namespace gneiss::server
