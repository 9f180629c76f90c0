// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/init_producer_id.h"

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include <glog/logging.h>

#include "server/cluster/controller/producer_id_allocator.h"
#include "server/coordinator/transaction/transaction_coordinator.h"
#include "server/handlers/common/stays_local.h"
#include "server/handlers/common/transactional_answer.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {

namespace asio = boost::asio;

namespace {

using protocol::InitProducerIdRequest;

constexpr std::int16_t kFirstInitProducerIdWithFencedCode = 4;

ErrorCode Check(const InitProducerIdRequest& request, const BrokerConfig& config) {
  const bool has_id = request.producer_id != kNoProducerId.value();
  const bool has_epoch = request.producer_epoch != kNoEpoch;
  if (has_id != has_epoch) return ErrorCode::kInvalidRequest;
  if (!request.transactional_id) return ErrorCode::kNone;
  if (request.transactional_id->empty()) return ErrorCode::kInvalidRequest;
  const std::chrono::milliseconds timeout(request.transaction_timeout_ms);
  const bool is_legal = timeout.count() > 0 && timeout <= config.transaction_max_timeout;
  return is_legal ? ErrorCode::kNone : ErrorCode::kInvalidTransactionTimeout;
}

asio::awaitable<ProducerAnswer> InitIdempotent(ProducerIdAllocator& ids) {
  const Result<ProducerId> id = co_await ids.Next();
  if (id) co_return ProducerAnswer{.producer = {*id, 0}};
  LOG_EVERY_T(WARNING, 10) << "no producer id error=" << id.error().detail;
  co_return ProducerAnswer{.error = ErrorCode::kCoordinatorLoadInProgress};  // clients try again
}

asio::awaitable<ProducerAnswer> InitTransactional(TransactionCoordinator& transactions,
                                                  InitProducerIdRequest request) {
  std::optional<ProducerIdentity> caller;
  if (request.producer_id != kNoProducerId.value()) {
    caller = {ProducerId(request.producer_id), request.producer_epoch};
  }
  return transactions.Init(std::move(*request.transactional_id),
                           std::chrono::milliseconds(request.transaction_timeout_ms), caller);
}

ErrorCode CheckAccess(const Access& access, const InitProducerIdRequest& request) {
  if (request.transactional_id) {
    return access.MayTransact(AclOperation::kWrite, *request.transactional_id)
               ? ErrorCode::kNone
               : ErrorCode::kTransactionalIdAuthorizationFailed;
  }
  const bool may = access.MayWithAny(AclOperation::kWrite, AclResourceType::kTopic) ||
                   access.MayCluster(AclOperation::kIdempotentWrite);
  return may ? ErrorCode::kNone : ErrorCode::kClusterAuthorizationFailed;
}

}  // namespace

asio::awaitable<InitProducerIdHandler::Response> InitProducerIdHandler::Handle(RequestContext& ctx,
                                                                               Request request) {
  Broker& broker = ctx.broker();
  ProducerAnswer answer{.error = CheckAccess(AccessOf(ctx), request)};
  if (answer.error == ErrorCode::kNone) answer.error = Check(request, broker.config());
  if (answer.error == ErrorCode::kNone && request.transactional_id) {
    WarnOfLocalRequest(ctx, Request::kName);
    answer = co_await InitTransactional(broker.transactions(), std::move(request));
  } else if (answer.error == ErrorCode::kNone) {
    answer = co_await InitIdempotent(broker.producer_ids());
  }
  if (answer.error != ErrorCode::kNone) answer.producer = {};
  Response response;
  response.error_code =
      ToWire(ForClient(answer.error, ctx.version(), kFirstInitProducerIdWithFencedCode));
  response.producer_id = answer.producer.id.value();
  response.producer_epoch = answer.producer.epoch;
  co_return response;
}

}  // namespace gneiss::server
