// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/replica/partitions/copy_source.h"

namespace gneiss::server {

class Broker;

// Whether this is a cache on a broker that was started without an upstream.
bool IsUnlinkedCache(const Broker& broker, const Partition& partition);

// What it lacked at its last checkpoint, with a warning if that is anything. A checkpoint that this
// broker cannot read at once counts as lacking both ends. Does not block.
CopyStatus StatusOfUnlinkedCache(const Broker& broker, const Partition& cache);

}  // namespace gneiss::server
