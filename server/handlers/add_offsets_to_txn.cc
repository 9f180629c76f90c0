// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/add_offsets_to_txn.h"

#include <optional>
#include <utility>

#include <glog/logging.h>

#include "server/cluster/controller/internal_topics.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/coordinator/transaction/transaction_coordinator.h"
#include "server/handlers/common/late_request.h"
#include "server/handlers/common/transactional_answer.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {

namespace asio = boost::asio;

namespace {

constexpr std::int16_t kFirstAddOffsetsWithFencedCode = 2;

// The topic may not be there yet: a producer does not ask for the group's coordinator before.
asio::awaitable<std::optional<PartitionId>> FindOffsetsPartition(Broker& broker,
                                                                 std::string group) {
  std::optional<PartitionId> partition = broker.groups().PartitionOf(group);
  if (partition) co_return partition;
  const Status made = co_await EnsureInternalTopic(broker.controller(), broker.config(),
                                                   broker.metadata().image(), kOffsetsTopic);
  if (!made.has_value()) {
    LOG_EVERY_T(WARNING, 10) << made.error().detail;
  }
  co_return broker.groups().PartitionOf(group);
}

}  // namespace

asio::awaitable<AddOffsetsToTxnHandler::Response> AddOffsetsToTxnHandler::Handle(
    RequestContext& ctx, Request request) {
  Broker& broker = ctx.broker();
  const Access access = AccessOf(ctx);
  if (!access.MayTransact(AclOperation::kWrite, request.transactional_id)) {
    co_return Unauthorized<Response>(ErrorCode::kTransactionalIdAuthorizationFailed);
  }
  if (!access.MayGroup(AclOperation::kRead, request.group_id)) {
    co_return Unauthorized<Response>(ErrorCode::kGroupAuthorizationFailed);
  }
  const std::optional<PartitionId> partition =
      co_await FindOffsetsPartition(broker, std::move(request.group_id));
  ErrorCode error = ErrorCode::kCoordinatorNotAvailable;
  if (partition) {
    const ProducerIdentity caller{ProducerId(request.producer_id), request.producer_epoch};
    if (MayBeLate(ctx, ConnectionFences::Kind::kAdd, request.transactional_id, caller)) {
      error = ErrorCode::kConcurrentTransactions;
    } else {
      std::vector<TopicPartition> offsets{{kOffsetsTopic, *partition}};
      error = co_await broker.transactions().AddPartitions(
          std::move(request.transactional_id), caller, std::move(offsets), kTransactionV0);
    }
  }
  Response response;
  response.error_code = ToWire(ForClient(error, ctx.version(), kFirstAddOffsetsWithFencedCode));
  co_return response;
}

}  // namespace gneiss::server
