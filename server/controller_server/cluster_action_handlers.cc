// SPDX-License-Identifier: Apache-2.0
#include "server/controller_server/cluster_action_handlers.h"

#include "server/base/loops/await_callback.h"
#include "server/controller_server/controller_server.h"
#include "server/handlers/common/from_client.h"

namespace gneiss::server {
namespace {

template <class Response, class Request>
asio::awaitable<Response> AskRaft(const RequestContext& ctx, Request request) {
  auto start = [raft = &ControllerServerOf(ctx).raft(),
                request = std::move(request)](auto done) mutable {
    raft->Handle(std::move(request), RaftResponder<Response>(std::move(done)));
  };
  return AwaitCallback<Response>(std::move(start));
}

QuorumController& QuorumControllerOf(const RequestContext& ctx) {
  return ControllerServerOf(ctx).controller();
}

}  // namespace

boost::asio::awaitable<protocol::FetchResponse> ServeClusterAction(RequestContext& ctx,
                                                                   protocol::FetchRequest request) {
  auto response = co_await AskRaft<protocol::FetchResponse>(ctx, std::move(request));
  if (ctx.version() < 16) response.node_endpoints.clear();
  co_return response;
}

boost::asio::awaitable<protocol::FetchSnapshotResponse> ServeClusterAction(
    RequestContext& ctx, protocol::FetchSnapshotRequest request) {
  auto response = co_await AskRaft<protocol::FetchSnapshotResponse>(ctx, std::move(request));
  if (ctx.version() < 1) response.node_endpoints.clear();
  co_return response;
}

boost::asio::awaitable<protocol::RaftExchangeResponse> ServeClusterAction(
    RequestContext& ctx, protocol::RaftExchangeRequest request) {
  const bool wants_checkpoint = request.wants_checkpoint;
  auto response = co_await AskRaft<protocol::RaftExchangeResponse>(ctx, std::move(request));
  if (wants_checkpoint) {
    const EncodedCheckpoint& checkpoint = ControllerServerOf(ctx).broker_checkpoint();
    response.checkpoint = checkpoint.data;
    response.checkpoint_offset = checkpoint.offset.value();
  }
  co_return response;
}

boost::asio::awaitable<protocol::BrokerHeartbeatResponse> ServeClusterAction(
    RequestContext& ctx, protocol::BrokerHeartbeatRequest request) {
  return QuorumControllerOf(ctx).BrokerHeartbeat(FromClient(ctx), std::move(request),
                                                 ctx.connection_lifetime());
}

boost::asio::awaitable<protocol::AlterPartitionResponse> ServeClusterAction(
    RequestContext& ctx, protocol::AlterPartitionRequest request) {
  return QuorumControllerOf(ctx).AlterPartition(FromClient(ctx), std::move(request));
}

boost::asio::awaitable<protocol::BrokerRegistrationResponse> ServeClusterAction(
    RequestContext& ctx, protocol::BrokerRegistrationRequest request) {
  return QuorumControllerOf(ctx).BrokerRegistration(FromClient(ctx), std::move(request));
}

boost::asio::awaitable<protocol::AllocateProducerIdsResponse> ServeClusterAction(
    RequestContext& ctx, protocol::AllocateProducerIdsRequest request) {
  return QuorumControllerOf(ctx).AllocateProducerIds(FromClient(ctx), std::move(request));
}

boost::asio::awaitable<protocol::ControllerRegistrationResponse> ServeClusterAction(
    RequestContext& ctx, protocol::ControllerRegistrationRequest request) {
  return QuorumControllerOf(ctx).ControllerRegistration(FromClient(ctx), std::move(request));
}

boost::asio::awaitable<protocol::AssignReplicasToDirsResponse> ServeClusterAction(
    RequestContext& ctx, protocol::AssignReplicasToDirsRequest request) {
  return QuorumControllerOf(ctx).AssignReplicasToDirs(FromClient(ctx), std::move(request));
}

boost::asio::awaitable<protocol::ReportLogEndsResponse> ServeClusterAction(
    RequestContext& ctx, protocol::ReportLogEndsRequest request) {
  return QuorumControllerOf(ctx).ReportLogEnds(FromClient(ctx), std::move(request));
}

}  // namespace gneiss::server
