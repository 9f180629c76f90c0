// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/metadata/topic_config.h"

// Runs bash with `environment` and waits for it. An exit code other than 0 is an error.
namespace gneiss::server {

// Its output goes to stderr.
Status RunBash(std::vector<std::string> arguments, const ConfigMap& environment);

// What `command` prints, at most 64 KiB, without the line ends at its end. After `timeout` it is
// killed with its children.
Result<std::string> BashOutput(const std::string& command, const ConfigMap& environment,
                               std::chrono::milliseconds timeout);

}  // namespace gneiss::server
