// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

namespace gneiss::server {

// What a controller's metrics show beyond its metadata image. Counters begin with the process.
struct ControllerStats {
  bool is_active = false;
  std::int64_t pending_requests = 0;  // waiting for a commit
  std::int64_t activations = 0;
  std::int64_t expired_sessions = 0;  // brokers fenced after broker.session.timeout.ms
  std::int64_t dead_brokers = 0;      // brokers fenced before that, since their process had ended
  std::int64_t unclean_elections = 0;
  std::int64_t metadata_errors = 0;  // plans whose records could not be encoded or replayed
};

}  // namespace gneiss::server
