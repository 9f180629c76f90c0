// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/calls/metadata.h"

#include <utility>

namespace gneiss::client {

Metadata::Request Metadata::Build(std::int16_t /*version*/) const {
  Request request;
  request.allow_auto_topic_creation = allow_auto_topic_creation;
  request.topics.reset();
  if (!topics) return request;
  auto& entries = request.topics.emplace();
  for (const std::string& name : *topics) entries.emplace_back().name = name;
  return request;
}

Metadata::Reply Metadata::Read(Response response, std::int16_t /*version*/) const {
  return response;
}

}  // namespace gneiss::client
