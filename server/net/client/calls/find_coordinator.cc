// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/calls/find_coordinator.h"

#include <utility>

namespace gneiss::client {

namespace {

constexpr std::int16_t kFirstWithSeveralKeys = 4;

}  // namespace

FindCoordinator::Request FindCoordinator::Build(std::int16_t version) const {
  Request request;
  request.key_type = std::to_underlying(type);
  (version < kFirstWithSeveralKeys ? request.key : request.coordinator_keys.emplace_back()) = key;
  return request;
}

FindCoordinator::Reply FindCoordinator::Read(Response response, std::int16_t version) const {
  Reply found{key,           response.node_id,    response.host,
              response.port, response.error_code, response.error_message};
  if (version >= kFirstWithSeveralKeys) found.error_code = kNotInResponse;
  if (!response.coordinators.empty()) found = std::move(response.coordinators[0]);
  if (found.error_code == 0 && found.node_id < 0)
    found.error_code = ToWire(protocol::ErrorCode::kCoordinatorNotAvailable);
  return found;
}

}  // namespace gneiss::client
