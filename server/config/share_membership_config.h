// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>

namespace gneiss::server {

// The settings in force for the members of one share group; see ResolveShareMembershipConfig.
struct ShareMembershipConfig {
  std::chrono::milliseconds session_timeout{45'000};
  std::chrono::milliseconds heartbeat_interval{5'000};
  std::chrono::milliseconds assignment_interval{1'000};
  std::size_t size_max = 200;
};

}  // namespace gneiss::server
