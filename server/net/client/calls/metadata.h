// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>
#include "protocol/messages/metadata.h"
#include "server/net/client/calls/partitions.h"

namespace gneiss::client {

// ReadTopics (metadata_cache.h) takes the leaders from the reply.
struct Metadata {
  using Request = protocol::MetadataRequest;
  using Response = protocol::MetadataResponse;
  using Reply = Response;

  std::optional<std::vector<std::string>> topics = std::vector<std::string>();  // none: all
  bool allow_auto_topic_creation = false;

  std::int16_t version_max() const { return kAnyVersion; }
  Request Build(std::int16_t version) const;
  Reply Read(Response response, std::int16_t version) const;
};

}  // namespace gneiss::client
