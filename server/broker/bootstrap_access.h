// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/base/result.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// Whether anybody can log in to a broker that runs alone, and may do anything there: the first user
// and the first ACL have to come from somebody. `settings` are those in force. kInvalidArgument: a
// sentence that says what to set.
Status CheckBootstrapAccess(const BrokerConfig& config, const ConfigMap& settings,
                            const MetadataImage& image);
// The same for a new data directory, which gets the config's first users.
Status CheckFirstAccess(const BrokerConfig& config);

// Refuses a node that has a login, and would ignore the stored ACLs.
Status CheckAclsAreEnforced(const BrokerConfig& config, const MetadataImage& image);

}  // namespace gneiss::server
