// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

#include "server/base/loops/live_tasks.h"
#include "server/cluster/controller/controller.h"
#include "server/metadata/metadata_source.h"

namespace gneiss::server {

// Returns a function that requests a preferred election for each partition of an internal topic
// that `self` leads in place of an in-sync replica. It has one request in flight at most.
// The references outlive it. Threads: any.
std::function<void()> MakeCoordinatorHandback(BrokerId self, const MetadataSource& metadata,
                                              Controller& controller, LiveTasks& tasks,
                                              const asio::any_io_executor& loop);

}  // namespace gneiss::server
