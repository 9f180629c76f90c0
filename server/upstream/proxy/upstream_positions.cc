// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/upstream_positions.h"

#include <utility>

#include "server/base/error_mapping.h"
#include "server/base/text.h"
#include "server/upstream/client/problem_log.h"

namespace gneiss::server {

protocol::OffsetFetchRequest RequestAllPositions(const std::string& group) {
  protocol::OffsetFetchRequest request;
  request.group_id = group;
  request.topics.reset();
  return request;
}

UpstreamPositions ReadUpstreamPositions(const std::string& group,
                                        protocol::OffsetFetchResponse response,
                                        ProblemLog& problems) {
  const ErrorCode error = protocol::ErrorCodeFromWire(response.error_code);
  if (error == ErrorCode::kGroupAuthorizationFailed) {
    problems.Report("coordinator of group " + group,
                    "cannot read the offsets of group " + Quotable(group) +
                        ": grant Describe on it upstream, or exclude it from upstream.groups");
  }
  UpstreamPositions positions;
  positions.must_retry = error == ErrorCode::kNotCoordinator ||
                         error == ErrorCode::kCoordinatorNotAvailable ||
                         error == ErrorCode::kCoordinatorLoadInProgress;
  if (error != ErrorCode::kNone) return positions;
  constexpr std::size_t kTopicNameLengthMax = 249;
  for (auto& topic : response.topics) {
    if (topic.name.size() > kTopicNameLengthMax) continue;
    for (auto& partition : topic.partitions) {
      const bool is_unstable = partition.error_code == ToWire(ErrorCode::kUnstableOffsetCommit);
      if (!is_unstable && (partition.error_code != 0 || partition.committed_offset < 0)) continue;
      positions.partitions[{topic.name, PartitionId(partition.partition_index)}] = {
          Offset(partition.committed_offset), std::move(partition.metadata).value_or(""),
          is_unstable};
    }
  }
  return positions;
}

}  // namespace gneiss::server
