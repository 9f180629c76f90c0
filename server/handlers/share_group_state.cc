// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/share_group_state.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "engine/api/commit_burst.h"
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

struct RequestOfGroup {
  const std::string* group_id;
  ShareStateRequest request;
};

asio::awaitable<ShareStateResults> SubmitShareStates(RequestContext& ctx,
                                                     std::vector<RequestOfGroup> requests) {
  ShareStateResults results;
  while (results.size() < requests.size()) {
    std::vector<ShareStateRequest> part;
    const std::size_t end = std::min(requests.size(), results.size() + kShareStatesAtOnceMax);
    for (std::size_t i = results.size(); i < end; ++i) {
      part.emplace_back(std::move(requests[i].request)).key.group_id = *requests[i].group_id;
    }
    auto start = [&ctx, &part](auto done) {
      const engine::CommitBurst burst;  // the shards share an fsync
      ctx.broker().share_coordinator().SubmitAll(std::move(part), std::move(done));
    };
    ShareStateResults answered = co_await AwaitCallback<ShareStateResults>(start);
    for (ShareStateResult& result : answered) results.push_back(std::move(result));
  }
  co_return results;
}

// Takes the results for `topics` from `next`.
template <class Request, class Results>
void AddShareStateResults(const Request& request, const decltype(Request::topics)& topics,
                          ShareStateResults::iterator& next, Results& results) {
  for (const auto& topic : topics) {
    auto& answered = results.emplace_back();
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
}

template <class Response, class Request>
asio::awaitable<Response> HandleShareState(RequestContext& ctx, ShareStateOperation operation,
                                           Request request) {
  const bool may = AccessOf(ctx).MayCluster(AclOperation::kClusterAction);
  std::vector<RequestOfGroup> requests;
  const auto add = [&](auto& group) {
    // As in Kafka, a group without a name or a partition gets no results.
    const auto is_empty = [](const auto& topic) { return topic.partitions.empty(); };
    if ((may && group.group_id.empty()) || std::ranges::all_of(group.topics, is_empty))
      group.topics.clear();
    for (const auto& topic : group.topics) {
      for (const auto& entry : topic.partitions) {
        requests.push_back({&group.group_id,
                            {operation,
                             {"", topic.topic_id, PartitionId(entry.partition)},
                             ShareStateFromWire(entry)}});
      }
    }
  };
  add(request);
  std::ranges::for_each(request.other_groups, add);
  constexpr ErrorCode kDenied = ErrorCode::kClusterAuthorizationFailed;
  ShareStateResults results;
  if (may) {
    results = co_await SubmitShareStates(ctx, std::move(requests));
  } else {
    results.assign(requests.size(), {kDenied, UnauthorizedText(kDenied)});
  }
  Response response;
  auto next = results.begin();
  AddShareStateResults(request, request.topics, next, response.results);
  for (const auto& other : request.other_groups)
    AddShareStateResults(request, other.topics, next, response.other_groups.emplace_back().results);
  co_return response;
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
