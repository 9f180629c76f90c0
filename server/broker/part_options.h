// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

#include "engine/api/engine.h"
#include "server/broker/memory_plan.h"
#include "server/config/broker_config.h"
#include "server/config/listener_config.h"
#include "server/net/connection.h"
#include "server/net/connection_counts.h"
#include "server/net/listener_set.h"
#include "server/quota/client_quotas.h"

// What each part of a broker makes of the broker's settings.
namespace gneiss::server {

MemoryPlan PlanOf(const BrokerConfig& config);
std::size_t RequestMemory(const BrokerConfig& config, const MemoryPlan& plan);

std::size_t EventLoops(const BrokerConfig& config, int wanted);  // `wanted`: --event_loops
ConnectionLimits LimitsOf(const BrokerConfig& config);
ConnectionQuotas QuotasOf(const BrokerConfig& config);
// All but the security.
ListenerOptions ListenerOptionsOf(const BrokerConfig& config, const ListenerConfig& listen);
ClientQuotas::Windows QuotaWindowsOf(const BrokerConfig& config);

engine::EngineOptions EngineOptionsOf(const BrokerConfig& config, const MemoryPlan& memory);
// log.cleaner.io.buffer.load.factor, where nobody has set it.
inline constexpr double kUsualLoad = 0.9;
engine::CleanerOptions CleanerOptionsOf(const BrokerConfig& config, double load = kUsualLoad);

// For SetStateBytesMax; 0 if it is not configured.
std::size_t CoordinatorMemoryOf(const BrokerConfig& config);

}  // namespace gneiss::server
