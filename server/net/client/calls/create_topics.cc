// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/calls/create_topics.h"

#include <utility>

namespace gneiss::client {

CreateTopics::Request CreateTopics::Build(std::int16_t version) const {
  constexpr std::int16_t kFirstWithDefaults = 4;
  Request request;
  request.timeout_ms = timeout_ms;
  request.validate_only = validate_only;
  for (const Topic& topic : topics) {
    const bool falls_back = topic.replication_factor == -1 && version < kFirstWithDefaults;
    request.topics.push_back({topic.name, topic.num_partitions,
                              falls_back ? fallback_replication_factor : topic.replication_factor,
                              topic.assignments, topic.configs});
  }
  return request;
}

CreateTopics::Reply CreateTopics::Read(Response response, std::int16_t /*version*/) const {
  std::map<std::string_view, const Response::CreatableTopicResult*> by_name;
  for (const auto& result : response.topics) by_name.emplace(result.name, &result);
  Reply reply(topics.size());
  for (std::size_t i = 0; i < topics.size(); ++i) {
    reply[i].name = topics[i].name;
    reply[i].error_code = kNotInResponse;
    if (const auto* const result = by_name[topics[i].name]) reply[i] = *result;
  }
  return reply;
}

}  // namespace gneiss::client
