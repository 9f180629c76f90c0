// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/list_transactions.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>

#include "server/coordinator/group/protocol/topic_pattern.h"
#include "server/coordinator/transaction/transaction_coordinator.h"
#include "server/handlers/common/loop_share.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {

namespace {

using protocol::ListTransactionsRequest;

// All that Kafka knows, among them some that are never seen.
constexpr std::array<std::string_view, 8> kStates = {
    "Empty",          "Ongoing",       "PrepareCommit", "PrepareAbort",
    "CompleteCommit", "CompleteAbort", "Dead",          "PrepareEpochFence"};

bool Passes(const ListTransactionsRequest& request, const ListedTransaction& one, TimestampMs now) {
  const auto& states = request.state_filters;
  const auto& producers = request.producer_id_filters;
  if (!producers.empty() &&
      std::ranges::find(producers, one.producer_id.value()) == producers.end()) {
    return false;
  }
  if (!states.empty() && std::ranges::find(states, ToString(one.phase)) == states.end()) {
    return false;
  }
  return request.duration_filter < 0 || now - one.started > request.duration_filter;
}

}  // namespace

boost::asio::awaitable<ListTransactionsHandler::Response> ListTransactionsHandler::Handle(
    RequestContext& ctx, Request request) {
  Response response;
  std::optional<TopicPattern> pattern;
  if (request.transactional_id_pattern && !request.transactional_id_pattern->empty()) {
    Result<TopicPattern> parsed = TopicPattern::Parse(*request.transactional_id_pattern);
    if (!parsed.has_value()) {
      response.error_code = ToWire(ErrorCode::kInvalidRegularExpression);
      co_return response;
    }
    pattern = std::move(*parsed);
  }
  LoopShare share(ctx);
  const std::size_t filters = request.state_filters.size() + request.producer_id_filters.size();
  if (!share.Take(ctx.broker().transactions().Count() * (1 + filters))) co_return response;
  TransactionList list = ctx.broker().transactions().List();
  response.error_code = ToWire(list.error);
  for (const std::string& state : request.state_filters) {
    const bool is_known = std::ranges::find(kStates, state) != kStates.end();
    if (!is_known) response.unknown_state_filters.push_back(state);
  }
  const Access access = AccessOf(ctx);
  const TimestampMs now = ctx.broker().clock().WallMs();
  for (ListedTransaction& one : list.transactions) {
    if (!access.Allows(AclOperation::kDescribe, AclResourceType::kTransactionalId,
                       one.transactional_id)) {
      continue;
    }
    if (!Passes(request, one, now)) continue;
    if (pattern && !pattern->Matches(one.transactional_id)) continue;
    response.transaction_states.push_back({.transactional_id = std::move(one.transactional_id),
                                           .producer_id = one.producer_id.value(),
                                           .transaction_state = std::string(ToString(one.phase))});
  }
  co_return response;
}

}  // namespace gneiss::server
