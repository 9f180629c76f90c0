// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/tools/backup_calls.h"
#include "server/tools/options.h"

namespace gneiss::tools {

// gneiss backup undo. Returns the exit code.
int RunUndo(Cluster& cluster, BackupCalls& calls, const Options& options);

}  // namespace gneiss::tools
