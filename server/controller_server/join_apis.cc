// SPDX-License-Identifier: Apache-2.0
#include "server/controller_server/join_apis.h"

#include <utility>

#include "server/cluster/raft/raft_codec.h"
#include "server/cluster/raft/raft_peers.h"
#include "server/controller_server/cluster_action_handlers.h"
#include "server/controller_server/discovery_handlers.h"
#include "server/controller_server/join_listener.h"
#include "server/handlers/common/unauthorized.h"
#include "server/handlers/describe_quorum.h"
#include "server/handlers/sasl_authenticate.h"
#include "server/handlers/sasl_handshake.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/handler_list.h"

namespace gneiss::server {
namespace {

JoinListener& JoinListenerOf(const RequestContext& ctx) {
  return static_cast<JoinListener&>(ctx.server());
}

// The node retries, and then finds the controller. One that has followed a quorum before shows that
// this node has lost its data, which must not become the cluster's metadata.
void RequestQuorum(RequestContext& ctx, bool has_metadata_log) {
  BrokerImpl& broker = JoinListenerOf(ctx).broker();
  if (has_metadata_log) broker.NoteLostMetadataLog();
  if (broker.has_lost_metadata_log()) {
    return ctx.CloseConnection(
        "the cluster has a metadata log that this standalone broker lacks; check that the data "
        "directory is "
        "mounted");
  }
  JoinListenerOf(ctx).NoteJoinRequest();
  ctx.CloseConnection("it wants to join, and the controller quorum has not started yet");
}

struct JoinApiVersionsHandler : ControllerApiVersionsHandler {
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request) {
    co_return Describe(ctx, request, JoinListenerOf(ctx).cluster_id(), JoinApis());
  }
};

struct JoinDescribeClusterHandler : DescribeClusterHandler {
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request) {
    if (!AccessOf(ctx).MayCluster(AclOperation::kAlter))
      co_return UnauthorizedForCluster<Response>();
    if (auto refusal = RefuseOtherType(request, kControllerEndpoints))
      co_return std::move(*refusal);
    const BrokerConfig& config = ctx.server().config();
    Response response;
    response.endpoint_type = kControllerEndpoints;
    response.cluster_id = JoinListenerOf(ctx).cluster_id();
    response.controller_id = config.node_id.value();
    for (const ListenerConfig& listener : config.controller->advertised_listeners) {
      if (listener.name != ctx.connection().listener) continue;
      auto& node = response.brokers.emplace_back();
      node.broker_id = config.node_id.value();
      node.host = listener.host;
      node.port = listener.port;
    }
    co_return response;
  }
};

// A broker joins.
struct JoinFetchHandler : ControllerFetchHandler {
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request) {
    if (!AccessOf(ctx).MayCluster(AclOperation::kClusterAction))
      co_return UnauthorizedForCluster<Response>();
    Response response;
    if (request.cluster_id && *request.cluster_id != JoinListenerOf(ctx).cluster_id()) {
      response.error_code = ToWire(protocol::ErrorCode::kInconsistentClusterId);
    } else if (request.topics.size() != 1 || request.topics.front().partitions.size() != 1) {
      response.error_code = ToWire(protocol::ErrorCode::kInvalidRequest);
    } else {
      RequestQuorum(ctx, request.topics.front().partitions.front().fetch_offset > 0);
    }
    co_return response;
  }
};

// A controller joins, or ProbeQuorum asks who this is.
struct JoinRaftExchangeHandler : RaftExchangeHandler {
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request) {
    if (!AccessOf(ctx).MayCluster(AclOperation::kClusterAction))
      co_return UnauthorizedForCluster<Response>();
    RaftPacket own;
    own.sender.node_id = ctx.server().config().node_id.value();
    own.sender.cluster_id = JoinListenerOf(ctx).cluster_id();
    own.sender.is_attached = true;  // no --found elsewhere may take it for an empty voter
    Response response;
    response.packet = EncodeRaftData(own);
    if (request.packets.empty()) co_return response;
    const auto hello = DecodeRaftData<RaftPacket>(request.packets.front());
    if (!hello || hello->sender.node_id == own.sender.node_id) {
      response.error_code = ToWire(protocol::ErrorCode::kInvalidRequest);
    } else if (!hello->sender.cluster_id.empty() &&
               hello->sender.cluster_id != own.sender.cluster_id) {
      response.error_code = ToWire(protocol::ErrorCode::kInconsistentClusterId);
    } else {
      RequestQuorum(ctx, hello->sender.is_attached);
    }
    co_return response;
  }
};

using JoinHandlers = HandlerList<JoinFetchHandler, SaslHandshakeHandler, JoinApiVersionsHandler,
                                 SaslAuthenticateHandler, DescribeQuorumHandler,
                                 JoinDescribeClusterHandler, JoinRaftExchangeHandler>;
static_assert(JoinHandlers::KeysRise());

}  // namespace

std::span<const ServedApi> JoinApis() { return JoinHandlers::kApis; }

}  // namespace gneiss::server
