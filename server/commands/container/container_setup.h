// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <ostream>

#include "protocol/base/result.h"
#include "server/metadata/topic_config.h"

namespace gneiss::server {

// Does what the entry scripts of Kafka's images do before the broker starts, and returns its
// settings. Each variable, file and hook of those images that has no effect is named in `log`;
// values are not, since they may be secret.
// `variables`: from ResolveImageVariables. `root`: of the file system.
Result<ConfigMap> SetUpContainer(const ConfigMap& variables, std::ostream& log,
                                 const std::filesystem::path& root = "/");

}  // namespace gneiss::server
