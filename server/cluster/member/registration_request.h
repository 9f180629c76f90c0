// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "protocol/messages/broker_registration.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// What this broker says of itself to the controllers. `listeners` are those that are open, with
// their ports; the ids of cluster, incarnation and directories are for the caller to fill in.
protocol::BrokerRegistrationRequest DescribeSelf(const BrokerConfig& config,
                                                 const std::vector<ListenerConfig>& listeners);

// Why the controllers will not take this broker into a cluster with such metadata, as a sentence
// that says what to do: a feature is at a level that it does not have. None if they will.
std::optional<std::string> WhyNotToBeTaken(const MetadataImage& image);

}  // namespace gneiss::server
