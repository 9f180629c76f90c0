// SPDX-License-Identifier: Apache-2.0
#include "server/tools/producer/produce_errors.h"

#include <algorithm>

namespace gneiss::tools::producer {

bool IsRetriable(const Failure& failure) {
  using enum protocol::ErrorCode;
  constexpr protocol::ErrorCode kRetriable[] = {kCorruptMessage,
                                                kUnknownTopicOrPartition,
                                                kRequestTimedOut,
                                                kReplicaNotAvailable,
                                                kNetworkException,
                                                kNotEnoughReplicas,
                                                kNotEnoughReplicasAfterAppend,
                                                kKafkaStorageError,
                                                kFencedLeaderEpoch,
                                                kUnknownLeaderEpoch,
                                                kThrottlingQuotaExceeded,
                                                kUnknownTopicId,
                                                kInconsistentTopicId};
  return failure.passes_by_itself() || std::ranges::count(kRetriable, failure.code()) > 0;
}

Failure TopicFailure(const std::string& topic, std::int16_t code,
                     const std::optional<std::string>& message) {
  if (code == ToWire(protocol::ErrorCode::kTopicAuthorizationFailed)) {
    return Failure::Of(code, "Not authorized to access topics: [" + topic + "]");
  }
  if (code == ToWire(protocol::ErrorCode::kInvalidTopicException) && !message) {
    return Failure::Of(code, "Invalid topics: [" + topic + "]");
  }
  return Failure::Of(code, message);
}

}  // namespace gneiss::tools::producer
