// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/upstream_positions.h"

#include <utility>

#include "server/base/error_mapping.h"
#include "server/base/text.h"
#include "server/net/client/retry.h"
#include "server/upstream/client/problem_log.h"

namespace gneiss::server {

bool IsFailingOver(ErrorCode error) {
  using enum protocol::ErrorCode;
  // These may last as long as an outage.
  return IsRetriable(error) &&
         !client::IsOneOf(error, {kUnknownTopicOrPartition, kKafkaStorageError, kCorruptMessage,
                                  kReplicaNotAvailable, kRequestTimedOut, kNetworkException});
}

UpstreamPositions ReadUpstreamPositions(const std::string& group,
                                        client::OffsetFetch::Reply response, ProblemLog& problems) {
  const ErrorCode error = protocol::ErrorCodeFromWire(response.error_code);
  if (error == ErrorCode::kGroupAuthorizationFailed) {
    problems.Report("coordinator of group " + group,
                    "cannot read the offsets of group " + Quotable(group) +
                        ": grant Describe on it upstream, or exclude it from upstream.groups");
  }
  UpstreamPositions positions;
  positions.must_retry = IsFailingOver(error);
  positions.is_denied = error == ErrorCode::kGroupAuthorizationFailed;
  if (error != ErrorCode::kNone) return positions;
  for (auto& one : response.partitions) {
    const bool is_unstable = one.error_code == ToWire(ErrorCode::kUnstableOffsetCommit);
    if (!is_unstable && (one.error_code != 0 || one.offset < Offset(0))) continue;
    positions.partitions[one.tp] = {one.offset, std::move(one.metadata), is_unstable};
  }
  return positions;
}

}  // namespace gneiss::server
