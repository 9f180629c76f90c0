// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/alter_share_group_offsets.h"

#include <utility>

#include "server/base/loops/await_callback.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/handlers/common/answer_bound.h"
#include "server/handlers/common/change_log.h"
#include "server/handlers/common/group_version.h"
#include "server/handlers/common/share_offsets.h"
#include "server/handlers/common/unauthorized.h"

namespace gneiss::server {

boost::asio::awaitable<AlterShareGroupOffsetsHandler::Response>
AlterShareGroupOffsetsHandler::Handle(RequestContext& ctx, Request request) {
  Response response;
  SetShareStateError(CheckShareOffsetsAccess(ctx, AclOperation::kRead, request.group_id), response);
  if (response.error_code != 0) co_return response;
  AnswerBound bound(ctx);
  ShareStartOffsets offsets;
  for (const auto& topic : request.topics) {
    if (!bound.AddTopic(topic.partitions.size())) co_return response;
    const ShareOffsetsTopic found = FindShareOffsetsTopic(ctx, topic.topic_name);
    response.responses.push_back({topic.topic_name, found.id, {}});
    for (const auto& partition : topic.partitions) {
      auto& entry = response.responses.back().partitions.emplace_back();
      entry.partition_index = partition.partition_index;
      SetShareStateError(found.refusal, entry);
      if (entry.error_code != 0) continue;
      offsets[{found.id, partition.partition_index}] = partition.start_offset;
    }
  }
  auto start = [&](auto done) {
    ctx.broker().groups().AlterShareOffsets(request.group_id, offsets, std::move(done));
  };
  const ShareOffsetsResult result = co_await AwaitCallback<ShareOffsetsResult>(start);
  if (result.error != ErrorCode::kNone) response = ShareOffsetsErrorResponse<Response>(result);
  for (auto& topic : response.responses) {
    for (auto& partition : topic.partitions) {
      const auto failure = result.failed.find({topic.topic_id, partition.partition_index});
      if (failure != result.failed.end()) SetShareStateError(failure->second, partition);
    }
  }
  LogChanges(ctx, request, response);
  co_return response;
}

}  // namespace gneiss::server
