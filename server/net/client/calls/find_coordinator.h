// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include "protocol/messages/find_coordinator.h"
#include "server/net/client/calls/partitions.h"

namespace gneiss::client {

enum class CoordinatorType : std::int8_t { kGroup = 0, kTransaction = 1 };  // as on the wire

struct FindCoordinator {
  using Request = protocol::FindCoordinatorRequest;
  using Response = protocol::FindCoordinatorResponse;
  using Reply = Response::Coordinator;

  std::string key;  // the group or the transactional id
  CoordinatorType type = CoordinatorType::kGroup;

  std::int16_t version_max() const { return kAnyVersion; }
  Request Build(std::int16_t version) const;
  Reply Read(Response response, std::int16_t version) const;
};

}  // namespace gneiss::client
