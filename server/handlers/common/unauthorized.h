// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>

#include "protocol/error_codes.h"
#include "server/net/dispatch/access_of.h"

namespace gneiss::server {

// Kafka's words for the four codes that say that a client may not do something.
inline std::string UnauthorizedText(protocol::ErrorCode code) {
  switch (code) {
    case protocol::ErrorCode::kTopicAuthorizationFailed:
      return "Topic authorization failed.";
    case protocol::ErrorCode::kGroupAuthorizationFailed:
      return "Group authorization failed.";
    case protocol::ErrorCode::kClusterAuthorizationFailed:
      return "Cluster authorization failed.";
    default:
      return "Transactional Id authorization failed.";
  }
}

// Says nothing but that the client may not make this request. As in Kafka only what is about the
// cluster has a text.
template <class Response>
Response Unauthorized(protocol::ErrorCode code) {
  Response response;
  response.error_code = ToWire(code);
  if constexpr (requires { response.error_message; }) {
    if (code == protocol::ErrorCode::kClusterAuthorizationFailed) {
      response.error_message = UnauthorizedText(code);
    }
  }
  return response;
}

template <class Response>
Response UnauthorizedForCluster() {
  return Unauthorized<Response>(protocol::ErrorCode::kClusterAuthorizationFailed);
}

// What the client may do with the cluster; nothing is told to who may not describe it.
inline std::int32_t ClusterOperations(const RequestContext& ctx) {
  const Access access = AccessOf(ctx);
  if (!access.AllowsCluster(AclOperation::kDescribe)) return 0;
  return access.Operations(AclResourceType::kCluster, kClusterResource);
}

// Takes those elements out of a request with which the client may not do what it asks for.
template <class Elements, class May>
Elements TakeRefused(Elements& elements, const May& may) {
  const auto refused = std::ranges::stable_partition(elements, may);
  Elements taken(std::make_move_iterator(refused.begin()), std::make_move_iterator(refused.end()));
  elements.erase(refused.begin(), refused.end());
  return taken;
}

}  // namespace gneiss::server
