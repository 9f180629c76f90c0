// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/error_codes.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// Why the client may not see or change the settings of a resource: `operation` is kDescribeConfigs
// or kAlterConfigs. kNone if it may.
inline protocol::ErrorCode CheckConfigAccess(const Access& access, AclOperation operation,
                                             std::int8_t resource_type, const std::string& name) {
  using protocol::ErrorCode;
  switch (static_cast<ConfigResourceType>(resource_type)) {
    case ConfigResourceType::kTopic:
      return access.MayTopic(operation, name) ? ErrorCode::kNone
                                              : ErrorCode::kTopicAuthorizationFailed;
    case ConfigResourceType::kGroup:
      return access.MayGroup(operation, name) ? ErrorCode::kNone
                                              : ErrorCode::kGroupAuthorizationFailed;
    default:
      return access.MayCluster(operation) ? ErrorCode::kNone
                                          : ErrorCode::kClusterAuthorizationFailed;
  }
}

// Takes the resources out of a request whose settings the client may not change, and answers them.
template <class Request, class Response>
void TakeUnalterable(const Access& access, Request& request, Response& response) {
  std::erase_if(request.resources, [&](const auto& resource) {
    const protocol::ErrorCode error = CheckConfigAccess(
        access, AclOperation::kAlterConfigs, resource.resource_type, resource.resource_name);
    if (error == protocol::ErrorCode::kNone) return false;
    auto& answer = response.responses.emplace_back();
    answer.resource_type = resource.resource_type;
    answer.resource_name = resource.resource_name;
    answer.error_code = ToWire(error);
    const bool is_broker =
        resource.resource_type == static_cast<std::int8_t>(ConfigResourceType::kBroker);
    answer.error_message = is_broker ? std::nullopt : std::optional(UnauthorizedText(error));
    return true;
  });
}

// Puts the responses into the order of the resources that were `asked` for, as Kafka does.
template <class Resource, class Answer>
void RestoreRequestOrder(const std::vector<Resource>& asked, std::vector<Answer>& responses) {
  const auto key = [](const auto& one) { return std::pair(one.resource_type, one.resource_name); };
  std::multimap<std::pair<std::int8_t, std::string>, Answer> unordered;
  for (const Answer& response : responses) unordered.emplace(key(response), response);
  responses.clear();
  for (const Resource& resource : asked) {
    if (auto found = unordered.extract(key(resource))) {
      responses.push_back(std::move(found.mapped()));
    }
  }
}

}  // namespace gneiss::server
