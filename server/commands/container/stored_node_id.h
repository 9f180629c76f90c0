// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <ostream>
#include "server/commands/container/container_settings.h"

namespace gneiss::server {

// If a file, script or command that release 0.2.0 ignored gives a container another node.id than
// its data has, puts the stored one into `settings` and warns in `log`. Other mismatches and
// errors are left to the start. `environment`: before ResolveImageVariables.
void KeepStoredNodeId(const ConfigMap& environment, ConfigMap& settings, std::ostream& log,
                      const std::filesystem::path& root = "/");

}  // namespace gneiss::server
