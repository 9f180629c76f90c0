// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "protocol/messages/controller_registration.h"
#include "protocol/messages/unregister_controller.h"
#include "server/cluster/controller/plan.h"

// The records about the quorum itself. Threads: any.

namespace gneiss::server {

// What a controller appends when it becomes active, before any other plan. Upon the empty image
// these are the bootstrap records, which must be one batch. Otherwise they are the configs that an
// imported log lacks and the elections that a failover has cut short; mostly nothing.
std::vector<MetadataRecord> PlanActivation(const MetadataImage& image, const BrokerConfig& config);

// The features that a controller of this build registers and lists in ApiVersions.
std::vector<protocol::ControllerRegistrationRequest::Feature> ControllerFeatures();

Plan<protocol::ControllerRegistrationResponse> PlanControllerRegistration(
    const MetadataImage& image, const protocol::ControllerRegistrationRequest& request);

Plan<protocol::UnregisterControllerResponse> PlanUnregisterController(
    const MetadataImage& image, const PlanContext& context,
    const protocol::UnregisterControllerRequest& request);

}  // namespace gneiss::server
