// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "server/config/properties.h"

namespace gneiss::server {

inline constexpr const char* kQuorumEnableKey = "gneiss.quorum.enable";

// The values of gneiss.initial.controllers that are not lists.
inline constexpr std::string_view kStandaloneController = "standalone";
inline constexpr std::string_view kNoInitialControllers = "none";

// Threads: any. The settings need not have been validated.
bool HasBrokerRole(const Properties& properties);
bool HasControllerRole(const Properties& properties);
// Whether the node runs Raft. A combined node that is the only voter does so only with
// gneiss.quorum.enable.
bool IsQuorumController(const Properties& properties);
// A combined node that names one controller, and is a standalone broker until another node joins.
bool IsStandaloneVoter(const Properties& properties);

}  // namespace gneiss::server
