// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/delete_share_group_offsets.h"

#include <set>
#include <utility>

#include "server/base/loops/await_callback.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/handlers/common/answer_bound.h"
#include "server/handlers/common/change_log.h"
#include "server/handlers/common/group_version.h"
#include "server/handlers/common/share_offsets.h"
#include "server/handlers/common/unauthorized.h"

namespace gneiss::server {

boost::asio::awaitable<DeleteShareGroupOffsetsHandler::Response>
DeleteShareGroupOffsetsHandler::Handle(RequestContext& ctx, Request request) {
  Response response;
  SetShareStateError(CheckShareOffsetsAccess(ctx, AclOperation::kDelete, request.group_id),
                     response);
  if (response.error_code != 0) co_return response;
  AnswerBound bound(ctx);
  std::set<Uuid> ids;
  for (const auto& topic : request.topics) {
    if (!bound.AddTopic(0)) co_return response;
    const ShareOffsetsTopic found = FindShareOffsetsTopic(ctx, topic.topic_name);
    auto& entry = response.responses.emplace_back();
    entry.topic_name = topic.topic_name;
    entry.topic_id = found.id;
    SetShareStateError(found.refusal, entry);
    if (entry.error_code == 0) ids.insert(found.id);
  }
  auto start = [&](auto done) {
    ctx.broker().groups().DeleteShareOffsets(request.group_id, ids, std::move(done));
  };
  const ShareOffsetsResult result = co_await AwaitCallback<ShareOffsetsResult>(start);
  if (result.error != ErrorCode::kNone) response = ShareOffsetsErrorResponse<Response>(result);
  for (auto& topic : response.responses) {
    const ShareStateError* const failure = FirstErrorOf(result.failed, topic.topic_id);
    if (failure == nullptr) continue;
    SetShareStateError(*failure, topic);
    if (failure->error == ErrorCode::kUnknownTopicOrPartition) topic.topic_id = {};
  }
  LogChanges(ctx, request, response);
  co_return response;
}

}  // namespace gneiss::server
