// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "server/cluster/controller/request_plans.h"

namespace gneiss::server {

// Requests about replicas and nodes change nothing on a standalone broker. For those, this fills in
// the response and returns true. Threads: any.
bool RespondStandalone(const PlanInput& in, std::string_view cluster_id,
                       const ControllerCall& call);

}  // namespace gneiss::server
