// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/messages/allocate_producer_ids.h"
#include "protocol/messages/broker_heartbeat.h"
#include "protocol/messages/broker_registration.h"
#include "protocol/messages/unregister_broker.h"
#include "server/cluster/controller/plan.h"

// The lifecycle of a broker, as the active controller decides it. Sessions are the caller's.
// The records of these plans may be split over batches: every prefix of them is safe to commit.
// Threads: any.

namespace gneiss::server {

struct RegistrationFacts {
  std::string_view cluster_id;
  Offset next_offset{0};     // where the first record of the plan will be appended
  bool has_session = false;  // the incarnation that is registered now has a valid session
};
Plan<protocol::BrokerRegistrationResponse> PlanBrokerRegistration(
    const MetadataImage& image, const PlanContext& context, const RegistrationFacts& facts,
    const protocol::BrokerRegistrationRequest& request);

enum class BrokerState : std::uint8_t { kFenced, kUnfenced, kControlledShutdown, kShutdownNow };

struct HeartbeatFacts {
  // The last offset of the log after the first heartbeat of this session that resulted in
  // kControlledShutdown. The caller forgets it when the broker is fenced.
  std::optional<Offset> controlled_shutdown_offset;
  // The lowest metadata offset that the unfenced brokers without such an offset have reported
  // (-1 for one that has not reported yet); none if there is no such broker.
  std::optional<Offset> lowest_active_offset;
};
struct HeartbeatPlan {
  Plan<protocol::BrokerHeartbeatResponse> plan;
  std::optional<BrokerState> state;  // after the records; none: the heartbeat was rejected
};
// Scans partitions only if the broker changes its state or asks to shut down.
HeartbeatPlan PlanBrokerHeartbeat(const MetadataImage& image, const PlanContext& context,
                                  const HeartbeatFacts& facts,
                                  const protocol::BrokerHeartbeatRequest& request);

// For an expired session. Empty if the broker is fenced already or not registered.
std::vector<MetadataRecord> PlanFenceBroker(const MetadataImage& image, const PlanContext& context,
                                            BrokerId broker);

Plan<protocol::UnregisterBrokerResponse> PlanUnregisterBroker(
    const MetadataImage& image, const PlanContext& context,
    const protocol::UnregisterBrokerRequest& request);

Plan<protocol::AllocateProducerIdsResponse> PlanAllocateProducerIds(
    const MetadataImage& image, const protocol::AllocateProducerIdsRequest& request);

}  // namespace gneiss::server
