// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "server/tools/cluster.h"

namespace gneiss::tools {

// A broker with cordoned.log.dirs=* gets no new replicas (KIP-1066). Both need it to be up, return
// when the controller knows, print what they did, and throw Failure.
void CordonBroker(Cluster& cluster, std::int32_t broker);
void UncordonBroker(Cluster& cluster, std::int32_t broker);

}  // namespace gneiss::tools
