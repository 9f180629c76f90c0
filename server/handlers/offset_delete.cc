// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/offset_delete.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "server/base/error_mapping.h"
#include "server/base/limits.h"
#include "server/base/loops/await_callback.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/handlers/common/change_log.h"
#include "server/handlers/common/group_access.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_source.h"
#include "server/metadata/topic_link.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {
namespace {

using protocol::OffsetDeleteRequest;
using protocol::OffsetDeleteResponse;

// Why the offset of a partition is not deleted.
ErrorCode Check(const MetadataImage& image, const Access& access, const std::string& group,
                const std::string& topic, std::int32_t partition) {
  if (!access.MayTopic(AclOperation::kRead, topic)) return ErrorCode::kTopicAuthorizationFailed;
  const std::shared_ptr<const TopicImage> known = image.FindTopic(topic);
  const bool exists =
      known != nullptr && static_cast<std::size_t>(partition) < known->partitions.size();
  if (!exists) return ErrorCode::kUnknownTopicOrPartition;
  const bool is_cursor = group == kUpstreamGroup && ReadTopicLink(image, topic).IsForward();
  return is_cursor ? ErrorCode::kGroupSubscribedToTopic : ErrorCode::kNone;
}

// The partitions that pass, in the order of the request.
std::vector<TopicPartition> Passing(const MetadataImage& image, const Access& access,
                                    const OffsetDeleteRequest& request) {
  std::vector<TopicPartition> partitions;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      if (Check(image, access, request.group_id, topic.name, partition.partition_index) !=
          ErrorCode::kNone) {
        continue;
      }
      partitions.push_back({topic.name, PartitionId(partition.partition_index)});
    }
  }
  return partitions;
}

OffsetDeleteResponse ToResponse(const MetadataImage& image, const Access& access,
                                const OffsetDeleteRequest& request,
                                const OffsetDeleteResult& result) {
  OffsetDeleteResponse response;
  response.error_code = ToWire(result.error);
  if (result.error != ErrorCode::kNone) return response;
  std::size_t next = 0;  // of result.partitions
  for (const auto& topic : request.topics) {
    const bool is_silent = topic.partitions.empty() && image.FindTopic(topic.name) != nullptr;
    if (is_silent) continue;  // Kafka names topics without partitions only if they are unknown
    auto& answered = response.topics.emplace_back();
    answered.name = topic.name;
    for (const auto& partition : topic.partitions) {
      ErrorCode code =
          Check(image, access, request.group_id, topic.name, partition.partition_index);
      if (code == ErrorCode::kNone) code = result.partitions[next++];
      answered.partitions.push_back(
          {.partition_index = partition.partition_index, .error_code = ToWire(code)});
    }
  }
  return response;
}

}  // namespace

asio::awaitable<OffsetDeleteHandler::Response> OffsetDeleteHandler::Handle(RequestContext& ctx,
                                                                           Request request) {
  const MetadataImagePtr image = ctx.broker().metadata().image();
  const Access access = AccessOf(ctx);
  if (!MayChangeOffsets(access, AclOperation::kDelete, request.group_id)) {
    co_return Unauthorized<Response>(ErrorCode::kGroupAuthorizationFailed);
  }
  const std::vector<TopicPartition> partitions = Passing(*image, access, request);
  std::span<const TopicPartition> rest = partitions;
  OffsetDeleteResult result;
  do {  // some at a time: the coordinator's other groups wait meanwhile
    const auto some = rest.first(std::min(rest.size(), limits::kOffsetsPerLookup));
    rest = rest.subspan(some.size());
    auto start = [&groups = ctx.broker().groups(), &group = request.group_id,
                  some = std::vector(some.begin(), some.end())](auto done) mutable {
      groups.DeleteOffsets(group, some, std::move(done));
    };
    const OffsetDeleteResult part = co_await AwaitCallback<OffsetDeleteResult>(std::move(start));
    result.error = part.error;
    result.partitions.insert(result.partitions.end(), part.partitions.begin(),
                             part.partitions.end());
  } while (!rest.empty() && result.error == ErrorCode::kNone);
  Response response = ToResponse(*image, access, request, result);
  LogChanges(ctx, request, response);
  co_return response;
}

}  // namespace gneiss::server
