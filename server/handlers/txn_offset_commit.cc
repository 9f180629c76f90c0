// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/txn_offset_commit.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "server/base/error_mapping.h"
#include "server/base/loops/await_callback.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/handlers/common/late_request.h"
#include "server/handlers/common/split_commit.h"
#include "server/handlers/common/stays_local.h"
#include "server/handlers/common/transaction_entry.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {
namespace {

using protocol::TxnOffsetCommitRequest;

constexpr std::int16_t kFirstCommitWithAbortableErrors = 4;
constexpr std::int16_t kFirstCommitWithImplicitPartitions = 5;
constexpr std::int16_t kFirstCommitWithTopicIds = 6;  // and with codes for member epochs

// Why nothing of the request may be done.
ErrorCode CheckAccess(const Access& access, const TxnOffsetCommitRequest& request) {
  if (!access.MayTransact(AclOperation::kWrite, request.transactional_id)) {
    return ErrorCode::kTransactionalIdAuthorizationFailed;
  }
  return access.MayGroup(AclOperation::kRead, request.group_id)
             ? ErrorCode::kNone
             : ErrorCode::kGroupAuthorizationFailed;
}

// What the client is told when the coordinator of its transaction does not admit the group.
ErrorCode CodeForClient(ErrorCode error, std::int16_t version) {
  if (error == ErrorCode::kTransactionAbortable && version < kFirstCommitWithAbortableErrors) {
    return ErrorCode::kInvalidTxnState;
  }
  // Old clients try again after this one, and do not look for another group coordinator.
  const bool is_busy =
      error == ErrorCode::kConcurrentTransactions && version < kFirstCommitWithImplicitPartitions;
  return is_busy || IsWithoutCoordinator(error) ? ErrorCode::kCoordinatorLoadInProgress : error;
}

// The group's partition of the offsets topic; null when it is not served here.
PartitionPtr PartitionOf(const Broker& broker, const std::string& group) {
  const std::optional<PartitionId> partition = broker.groups().PartitionOf(group);
  return partition ? broker.partitions().Find(kOffsetsTopic, *partition) : nullptr;
}

}  // namespace

asio::awaitable<TxnOffsetCommitHandler::Response> TxnOffsetCommitHandler::Handle(
    RequestContext& ctx, Request request) {
  Broker& broker = ctx.broker();
  const std::int16_t version = ctx.version();
  const MetadataImagePtr image = broker.metadata().image();
  const Access access = AccessOf(ctx);
  const auto naming =
      version >= kFirstCommitWithTopicIds ? CommitNaming::kById : CommitNaming::kByName;
  auto split = SplitOffsetCommit<Response>(*image, access, std::move(request.topics), naming,
                                           CheckAccess(access, request));
  if (split.slots.empty()) co_return std::move(split.response);
  WarnOfLocalRequest(ctx, Request::kName);
  TransactionEntry entry;
  entry.partition = PartitionOf(broker, request.group_id);
  if (request.group_id.empty() || entry.partition == nullptr) {
    split.AnswerAll(request.group_id.empty() ? ErrorCode::kInvalidGroupId
                                             : ErrorCode::kNotCoordinator);
    co_return std::move(split.response);
  }
  entry.batch.producer_id = ProducerId(request.producer_id);
  entry.batch.producer_epoch = request.producer_epoch;
  const Admission admission =
      version >= kFirstCommitWithImplicitPartitions ? Admission::kAdd : Admission::kVerify;
  co_await EnterTransaction(ctx, request.transactional_id, admission, std::span(&entry, 1));
  if (entry.error != ErrorCode::kNone) {
    split.AnswerAll(CodeForClient(entry.error, version));
    co_return std::move(split.response);
  }
  if (admission == Admission::kVerify &&
      MayBeLate(ctx, ConnectionFences::Kind::kOffsets, request.transactional_id,
                {entry.batch.producer_id, entry.batch.producer_epoch}, request.group_id)) {
    split.AnswerAll(ErrorCode::kCoordinatorLoadInProgress);
    co_return std::move(split.response);
  }

  const bool has_epochs = version >= kFirstCommitWithTopicIds;
  CommitRequest commit{
      .caller = {{std::move(request.member_id), std::move(request.group_instance_id)},
                 request.generation_id_or_member_epoch},
      .retention = std::nullopt,
      .unknown_group = has_epochs ? ErrorCode::kGroupIdNotFound : ErrorCode::kIllegalGeneration,
      .stale_epoch = has_epochs ? ErrorCode::kStaleMemberEpoch : ErrorCode::kIllegalGeneration,
      .transaction =
          CommitTransaction{ProducerId(request.producer_id), request.producer_epoch, entry.ticket},
      .items = std::move(split.items)};
  auto start = [&groups = broker.groups(), group = std::move(request.group_id),
                commit = std::move(commit)](auto done) mutable {
    groups.CommitOffsets(group, std::move(commit), std::move(done));
  };
  split.AnswerEach(co_await AwaitCallback<std::vector<ErrorCode>>(std::move(start)));
  co_return std::move(split.response);
}

}  // namespace gneiss::server
