// SPDX-License-Identifier: Apache-2.0
#include "server/controller_server/cluster_action_handlers.h"

#include "server/base/loops/await_callback.h"
#include "server/controller_server/controller_server.h"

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

}  // namespace gneiss::server
