// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/end_txn.h"

#include <utility>

#include "server/coordinator/transaction/transaction_coordinator.h"
#include "server/handlers/common/late_request.h"
#include "server/handlers/common/transactional_answer.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {

namespace {

constexpr std::int16_t kFirstEndTxnWithFencedCode = 2;
constexpr std::int16_t kFirstWithEpochs = 5;

}  // namespace

boost::asio::awaitable<EndTxnHandler::Response> EndTxnHandler::Handle(RequestContext& ctx,
                                                                      Request request) {
  if (!AccessOf(ctx).MayTransact(AclOperation::kWrite, request.transactional_id)) {
    co_return Unauthorized<Response>(ErrorCode::kTransactionalIdAuthorizationFailed);
  }
  const ProducerIdentity caller{ProducerId(request.producer_id), request.producer_epoch};
  if (ctx.version() < kFirstWithEpochs &&
      MayBeLate(ctx, ConnectionFences::Kind::kEnd, request.transactional_id, caller)) {
    Response response;
    response.error_code = ToWire(ErrorCode::kConcurrentTransactions);
    co_return response;
  }
  const ProducerAnswer answer = co_await ctx.broker().transactions().End(
      std::move(request.transactional_id), caller,
      request.committed ? TransactionResult::kCommit : TransactionResult::kAbort,
      ctx.version() >= kFirstWithEpochs ? kTransactionV2 : kTransactionV0);
  Response response;
  response.error_code = ToWire(ForClient(answer.error, ctx.version(), kFirstEndTxnWithFencedCode));
  if (answer.error == ErrorCode::kNone) {
    response.producer_id = answer.producer.id.value();
    response.producer_epoch = answer.producer.epoch;
  }
  co_return response;
}

}  // namespace gneiss::server
