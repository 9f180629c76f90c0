// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace gneiss::server {

// Why timers of a partition are not delivered.
struct DelayProblem {
  enum class Reason : std::uint8_t {
    kTargetMissing,
    kTargetUnavailable,
    kTargetRefuses,
    kOpenTransaction,
    kKeyIndex,
    kLogWrite,  // of the delay topic: its replicas or its disk
  };

  Reason reason;
  std::string detail;  // for an operator
};

// As in the metrics and the console's API.
constexpr std::string_view ToString(DelayProblem::Reason reason) {
  constexpr std::string_view kNames[] = {"target_missing",   "target_unavailable", "target_refuses",
                                         "open_transaction", "key_index",          "log_write"};
  return kNames[static_cast<std::size_t>(reason)];
}

}  // namespace gneiss::server
