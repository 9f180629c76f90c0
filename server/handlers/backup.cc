// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/backup.h"

#include <utility>

#include "protocol/backup_actions.h"
#include "protocol/base/text.h"
#include "server/backup/backup_service.h"
#include "server/handlers/common/audit_log.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {
namespace {

using protocol::BackupAction;
using protocol::ErrorCode;

bool IsOfDeletion(BackupAction action) {
  return action == BackupAction::kPrepareDeletion || action == BackupAction::kCancelDeletion;
}

AclOperation OperationOf(BackupAction action) {
  if (action == BackupAction::kStatus) return AclOperation::kDescribe;
  return IsOfDeletion(action) ? AclOperation::kClusterAction : AclOperation::kAlter;
}

protocol::BackupResponse WhatMayBeSeen(const Access& access, bool is_for_all_topics,
                                       protocol::BackupResponse response) {
  using enum AclOperation;
  if (!response.configs.empty()) {  // the plan of an undo
    const std::string& source = response.partitions.at(0).topic;
    if (!access.MayTopic(kRead, source) || !access.MayTopic(kDescribeConfigs, source))
      return BackupError(ErrorCode::kTopicAuthorizationFailed, "Authorization failed.");
  }
  const auto is_hidden = [&](const std::string& topic) {
    return !access.AllowsTopic(kDescribe, topic);
  };
  const auto is_unreported = [&](const auto& one) {
    return one.use != "none" && is_hidden(one.topic);
  };
  if (is_for_all_topics && std::ranges::any_of(response.partitions, is_unreported))
    response.problems.emplace_back("topics that you may not describe are left out");
  std::erase_if(response.partitions, [&](const auto& one) { return is_hidden(one.topic); });
  std::erase_if(response.deleted_topics, [&](const auto& one) { return is_hidden(one.name); });
  std::erase_if(response.groups, [&](const auto& one) { return !access.MayGroup(kRead, one); });
  return response;
}

}  // namespace

boost::asio::awaitable<BackupHandler::Response> BackupHandler::Handle(RequestContext& ctx,
                                                                      Request request) {
  const Access access = AccessOf(ctx);
  const auto action = static_cast<BackupAction>(request.action);
  const bool is_broker = (action == BackupAction::kUpload || IsOfDeletion(action)) &&
                         access.AllowsCluster(AclOperation::kClusterAction);
  if (!is_broker && !access.MayCluster(OperationOf(action)))
    co_return BackupError(ErrorCode::kClusterAuthorizationFailed, "Authorization failed.");
  BackupService* const service = ctx.broker().backup();
  if (service == nullptr)
    co_return BackupError(ErrorCode::kInvalidConfig,
                          "Backups need remote.log.storage.system.enable=true.");
  if (ctx.LeaveLoop()) co_return Response();
  if (action == BackupAction::kRestoreOffsets && !request.topics.empty()) {
    if (!access.MayTopic(AclOperation::kRead, request.topics.front()))
      co_return BackupError(ErrorCode::kTopicAuthorizationFailed, "Authorization failed.");
    std::erase_if(request.groups,
                  [&](const auto& one) { return !access.MayGroup(AclOperation::kRead, one); });
  }
  Response response = service->Serve(request);
  const bool takes_back =
      action == BackupAction::kTakeBack || action == BackupAction::kForceTakeBack;
  if ((takes_back || action == BackupAction::kRestoreOffsets) && request.job == 0 &&
      response.error_code == 0) {
    LogChange(ctx, takes_back ? "backup taken back" : "offsets restored",
              "topics=" + Join(request.topics, ",", FieldText) +
                  " groups=" + Join(request.groups, ",", FieldText));
  }
  co_return is_broker ? std::move(response)
                      : WhatMayBeSeen(access, request.topics.empty(), std::move(response));
}

}  // namespace gneiss::server
