// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/describe_transactions.h"

#include <string>
#include <utility>

#include "server/coordinator/transaction/transaction_coordinator.h"
#include "server/handlers/common/answer_bound.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {

namespace {

using protocol::DescribeTransactionsResponse;

void Fill(const TransactionSnapshot& state, const Access& access,
          DescribeTransactionsResponse::TransactionState& out) {
  out.transaction_state = std::string(ToString(state.phase));
  out.transaction_timeout_ms = static_cast<std::int32_t>(state.timeout.count());
  out.transaction_start_time_ms = state.started;
  out.producer_id = state.producer.id.value();
  out.producer_epoch = state.producer.epoch;
  for (const TopicPartition& tp : state.partitions) {
    if (!access.AllowsTopic(AclOperation::kDescribe, tp.topic)) continue;
    if (out.topics.empty() || out.topics.back().topic != tp.topic) {
      out.topics.emplace_back().topic = tp.topic;
    }
    out.topics.back().partitions.push_back(tp.partition.value());
  }
}

}  // namespace

boost::asio::awaitable<DescribeTransactionsHandler::Response> DescribeTransactionsHandler::Handle(
    RequestContext& ctx, Request request) {
  const Access access = AccessOf(ctx);
  AnswerBound bound(ctx);
  Response response;
  for (std::string& id : request.transactional_ids) {
    TransactionDescription description;
    if (access.MayTransact(AclOperation::kDescribe, id)) {
      description = ctx.broker().transactions().Describe(id);
    } else {
      description.error = ErrorCode::kTransactionalIdAuthorizationFailed;
    }
    if (!bound.AddTopic(1 + description.state.partitions.size())) co_return response;
    auto& state = response.transaction_states.emplace_back();
    state.error_code = ToWire(description.error);
    if (description.error == ErrorCode::kNone) Fill(description.state, access, state);
    state.transactional_id = std::move(id);
  }
  co_return response;
}

}  // namespace gneiss::server
