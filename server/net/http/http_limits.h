// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

#include "server/base/limits.h"

namespace gneiss::server {

// What one HTTP server takes at once.
struct HttpLimits {
  int connections_max = limits::kHttpConnectionsMax;
  int authentications_max = limits::kHttpAuthenticationsMax;
  int interactive_requests_max = limits::kHttpInteractiveRequestsMax;
  int application_requests_max = 0;                     // running, queued or waiting; more get 503
  std::size_t body_bytes_max = std::size_t{128} << 20;  // of all requests together; more get 503
  // Likewise of unsent responses to applications. All others get four times as much.
  std::size_t response_bytes_max = std::size_t{128} << 20;
};

}  // namespace gneiss::server
