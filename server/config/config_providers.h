// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>

#include "protocol/base/result.h"
#include "server/metadata/topic_config.h"

namespace gneiss::server {

// Called before a provider reads a file. An error keeps it from that.
using BeforeProviderRead = std::function<Status(const std::filesystem::path&)>;

// `settings` with the values that they name put in, by Kafka's config.providers:
//   ${env:NAME}             a variable of the environment
//   ${file:PATH:NAME}       a setting of another properties file
//   ${directory:PATH:FILE}  the content of a file
// under the names that config.providers gives them. A value that a provider does not have is an
// error, a sentence; Kafka would go on with "${env:NAME}" itself, and make a directory of that
// name. Threads: any, while none changes the environment.
Result<ConfigMap> ResolveVariables(const ConfigMap& settings,
                                   const BeforeProviderRead& before_read = {});

}  // namespace gneiss::server
