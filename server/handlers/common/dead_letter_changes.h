// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "server/config/config_change.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/api_server.h"
#include "server/share/dead_letters/dead_letter_topic.h"

namespace gneiss::server {

// Moves the groups that would get an unusable dead-letter topic from an AlterConfigs or
// IncrementalAlterConfigs `request` to `refused`. A controller does not know the brokers' prefix.
template <class Request, class Response>
void TakeInvalidDeadLetterTopics(ApiServer& server, Request& request, Response& refused) {
  if (server.AsBroker() == nullptr) return;
  std::erase_if(request.resources, [&](const auto& resource) {
    if (resource.resource_type != std::to_underlying(ConfigResourceType::kGroup)) return false;
    for (const auto& config : resource.configs) {
      if (config.name != kDlqTopicConfig || !config.value || Trim(*config.value).empty()) continue;
      if constexpr (requires { config.config_operation; }) {
        if (config.config_operation != std::to_underlying(ConfigOp::kSet)) continue;
      }
      const Status valid = CheckDeadLetterTopicName(server.config(), *server.metadata().image(),
                                                    Trim(*config.value));
      if (valid) continue;
      refused.responses.push_back({ToWire(protocol::ErrorCode::kInvalidConfig),
                                   valid.error().detail, resource.resource_type,
                                   resource.resource_name});
      return true;
    }
    return false;
  });
}

}  // namespace gneiss::server
