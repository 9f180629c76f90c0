// SPDX-License-Identifier: Apache-2.0
#include "server/tools/producer/produce_errors.h"

namespace gneiss::tools::producer {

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
