// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "protocol/base/result.h"
#include "server/metadata/topic_config.h"

// Variables and files that a container does not read. They stop the start if they ask for security,
// durability or retention that `settings` lack. `root`: of the file system.
namespace gneiss::server {

// For `gneiss container`. `variables` have passed ResolveImageVariables.
Status CheckIgnoredInput(const ConfigMap& variables, const ConfigMap& settings,
                         const std::filesystem::path& root = "/");
// For one that was named on its command line.
Status CheckIgnoredFile(const std::filesystem::path& file, const ConfigMap& settings);
// For `gneiss run` in the image, which reads no KAFKA_ variable.
Status CheckVariablesOfRun(const ConfigMap& variables, const ConfigMap& settings,
                           const std::filesystem::path& root = "/");

}  // namespace gneiss::server
