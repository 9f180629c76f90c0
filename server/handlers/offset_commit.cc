// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/offset_commit.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/base/error_mapping.h"
#include "server/base/loops/await_callback.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/handlers/common/audit_log.h"
#include "server/handlers/common/change_log.h"
#include "server/handlers/common/group_access.h"
#include "server/handlers/common/split_commit.h"
#include "server/handlers/common/stays_local.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {
namespace {

using protocol::OffsetCommitRequest;

bool IsOfUpstreamLink(const OffsetCommitRequest& request) {
  return request.member_id == kCopiedOffsetsMemberId || request.member_id == kRewindMemberId ||
         request.member_id == kRestoredOffsetsMemberId;
}

ErrorCode AuthorizeCommit(const Access& access, const OffsetCommitRequest& request) {
  const bool may = MayChangeOffsets(access, AclOperation::kRead, request.group_id) &&
                   (!IsOfUpstreamLink(request) || access.MayCluster(AclOperation::kClusterAction));
  return may ? ErrorCode::kNone : ErrorCode::kGroupAuthorizationFailed;
}

// Who commits, and by which rules of the version.
CommitRequest ToCommit(OffsetCommitRequest request, std::int16_t version) {
  CommitRequest commit;
  commit.is_copied = IsOfUpstreamLink(request);
  commit.caller = {{std::move(request.member_id), std::move(request.group_instance_id)},
                   request.generation_id_or_member_epoch};
  if (request.retention_time_ms >= 0) {
    commit.retention = std::chrono::milliseconds(request.retention_time_ms);
  }
  commit.unknown_group = version >= 9 ? ErrorCode::kGroupIdNotFound : ErrorCode::kIllegalGeneration;
  commit.member_epochs = version >= 9 ? ErrorCode::kNone : ErrorCode::kUnsupportedVersion;
  return commit;
}

}  // namespace

asio::awaitable<OffsetCommitHandler::Response> OffsetCommitHandler::Handle(RequestContext& ctx,
                                                                           Request request) {
  std::string group = request.group_id;
  const MetadataImagePtr image = ctx.broker().metadata().image();
  const Access access = AccessOf(ctx);
  const auto naming = ctx.version() >= 10 ? CommitNaming::kById : CommitNaming::kByName;
  std::erase_if(request.topics, [&](const auto& topic) {  // Kafka names these only if unknown
    return topic.partitions.empty() && FindTopic(*image, topic, naming) != nullptr;
  });
  const ErrorCode refusal = AuthorizeCommit(access, request);
  auto split =
      SplitOffsetCommit<Response>(*image, access, std::move(request.topics), naming, refusal);
  if (split.slots.empty()) co_return std::move(split.response);
  if (group != kUpstreamGroup) WarnOfLocalRequest(ctx, Request::kName);
  std::string reset;
  if (request.member_id.empty()) reset = DescribeOffsetReset(ctx, group, split.items);
  if (!reset.empty()) reset = "group=" + FieldText(group) + " offsets=" + reset;
  CommitRequest commit = ToCommit(std::move(request), ctx.version());
  commit.items = std::move(split.items);
  auto start = [&groups = ctx.broker().groups(), group = std::move(group),
                commit = std::move(commit)](auto done) mutable {
    groups.CommitOffsets(group, std::move(commit), std::move(done));
  };
  const auto errors = co_await AwaitCallback<std::vector<ErrorCode>>(std::move(start));
  split.AnswerEach(errors);
  if (reset.empty()) co_return std::move(split.response);
  const auto refused = std::ssize(errors) - std::ranges::count(errors, ErrorCode::kNone);
  if (refused > 0) ctx.mutable_connection().last_commit = {};  // the retry is logged
  if (std::ranges::contains(errors, ErrorCode::kCoordinatorNotAvailable)) {
    LogChange(ctx, "offsets reset", reset + " outcome=unknown");
  } else if (refused < std::ssize(errors)) {
    LogChange(ctx, "offsets reset",
              reset + (refused > 0 ? " refused=" + std::to_string(refused) : ""));
  }
  co_return std::move(split.response);
}

}  // namespace gneiss::server
