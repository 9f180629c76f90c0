// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <iosfwd>

#include "server/commands/flags.h"

namespace gneiss::server {

// `gneiss check-config`: prints what a start with `line` would refuse, warn of, and do differently
// from the last release. It only reads files. Returns whether the node would start.
bool CheckConfig(const CommandLine& line, std::ostream& out);

}  // namespace gneiss::server
