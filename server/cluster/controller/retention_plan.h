// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "server/cluster/controller/plan.h"

// The metadata keep the retention that the brokers' files state, where it is longer than the
// default. A broker whose file states none goes by that, so that neither an added broker nor one
// start without the file deletes records. Stating another value ends it. Threads: any.
namespace gneiss::server {

// A broker registers a feature of each of these names, which is never finalized.
std::vector<std::string> RetentionFeatures(const BrokerConfig& config);
// What a broker has registered in that way.
ConfigMap RetentionOf(const BrokerImage& broker);

// The records that keep what the registered brokers state.
std::vector<MetadataRecord> PlanKeptRetention(const MetadataImage& image);
// The same for a standalone broker at its start.
std::vector<MetadataRecord> PlanKeptRetention(const MetadataImage& image,
                                              const BrokerConfig& config);

}  // namespace gneiss::server
