// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/base/clock.h"
#include "server/tools/stop_signal.h"

namespace gneiss::tools {

// Ends a long command of `gneiss cluster` after a stop signal, or at its deadline.
struct Interrupted {};

inline void ThrowIfInterrupted(TimePoint deadline) {
  if (StopSignalReceived() != 0 || Clock::System().Now() > deadline) throw Interrupted();
}

}  // namespace gneiss::tools
