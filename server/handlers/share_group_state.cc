// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/share_group_state.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "server/base/error_mapping.h"
#include "server/base/loops/await_callback.h"
#include "server/coordinator/share/share_coordinator.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {
namespace {

using ShareStateResults = std::vector<ShareStateResult>;

// Each submitted partition has a copy of the group id, so a large request is submitted in parts.
constexpr std::size_t kShareStatesAtOnceMax = 1000;

asio::awaitable<ShareStateResults> SubmitShareStates(RequestContext& ctx, std::string group_id,
                                                     std::vector<ShareStateRequest> requests) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kClusterAction)) {
    constexpr ErrorCode kDenied = ErrorCode::kClusterAuthorizationFailed;
    co_return ShareStateResults(requests.size(), {kDenied, UnauthorizedText(kDenied)});
  }
  ShareStateResults results;
  // As in Kafka, a request without a group gets an empty response.
  while (!group_id.empty() && results.size() < requests.size()) {
    std::vector<ShareStateRequest> part;
    const std::size_t end = std::min(requests.size(), results.size() + kShareStatesAtOnceMax);
    for (std::size_t i = results.size(); i < end; ++i) {
      part.emplace_back(std::move(requests[i])).key.group_id = group_id;
    }
    auto start = [&ctx, &part](auto done) {
      ctx.broker().share_coordinator().SubmitAll(std::move(part), std::move(done));
    };
    ShareStateResults answered = co_await AwaitCallback<ShareStateResults>(start);
    for (ShareStateResult& result : answered) results.push_back(std::move(result));
  }
  co_return results;
}

template <class Response, class Request>
Response ShareStateResponseOf(const Request& request, ShareStateResults results) {
  Response response;
  if (results.empty()) return response;
  auto next = results.begin();
  for (const auto& topic : request.topics) {
    auto& answered = response.results.emplace_back();
    answered.topic_id = topic.topic_id;
    for (const auto& asked : topic.partitions) {
      ShareStateResult& result = *next++;
      auto& entry = answered.partitions.emplace_back();
      entry.partition = asked.partition;
      entry.error_code = ToWire(result.error);
      if (result.error == ErrorCode::kNone) {
        if constexpr (requires { request.with_extensions; }) {
          if (!request.with_extensions) result.state.state_id = result.state.log_epoch = -1;
        }
        ShareStateToWire(result.state, entry);
      } else {
        if (result.error_message.empty()) result.error_message = ToString(result.error);
        entry.error_message = std::move(result.error_message);
      }
    }
  }
  return response;
}

template <class Response, class Request>
asio::awaitable<Response> HandleShareState(RequestContext& ctx, ShareStateOperation operation,
                                           Request request) {
  std::vector<ShareStateRequest> requests;
  for (const auto& topic : request.topics) {
    for (const auto& entry : topic.partitions) {
      requests.push_back({operation,
                          {"", topic.topic_id, PartitionId(entry.partition)},
                          ShareStateFromWire(entry)});
    }
  }
  ShareStateResults results =
      co_await SubmitShareStates(ctx, request.group_id, std::move(requests));
  co_return ShareStateResponseOf<Response>(request, std::move(results));
}

}  // namespace

asio::awaitable<InitializeShareGroupStateHandler::Response>
InitializeShareGroupStateHandler::Handle(RequestContext& ctx, Request request) {
  return HandleShareState<Response>(ctx, ShareStateOperation::kInitialize, std::move(request));
}

asio::awaitable<ReadShareGroupStateHandler::Response> ReadShareGroupStateHandler::Handle(
    RequestContext& ctx, Request request) {
  return HandleShareState<Response>(ctx, ShareStateOperation::kRead, std::move(request));
}

asio::awaitable<WriteShareGroupStateHandler::Response> WriteShareGroupStateHandler::Handle(
    RequestContext& ctx, Request request) {
  return HandleShareState<Response>(ctx, ShareStateOperation::kWrite, std::move(request));
}

asio::awaitable<DeleteShareGroupStateHandler::Response> DeleteShareGroupStateHandler::Handle(
    RequestContext& ctx, Request request) {
  return HandleShareState<Response>(ctx, ShareStateOperation::kDelete, std::move(request));
}

asio::awaitable<ReadShareGroupStateSummaryHandler::Response>
ReadShareGroupStateSummaryHandler::Handle(RequestContext& ctx, Request request) {
  return HandleShareState<Response>(ctx, ShareStateOperation::kReadSummary, std::move(request));
}

}  // namespace gneiss::server
