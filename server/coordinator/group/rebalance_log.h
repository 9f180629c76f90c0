// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "server/coordinator/group/classic/classic_group.h"
#include "server/coordinator/group/consumer/consumer_group.h"

namespace gneiss::server {

// Logs the rebalance that an event of the group `name` has begun or ended, if any.
void LogRebalance(const std::string& name, const ClassicGroup& group, const Actions& actions);
void LogRebalance(const std::string& name, const ConsumerGroup& group,
                  const ConsumerGroupActions& actions);

}  // namespace gneiss::server
