// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/api/engine.h"
#include "protocol/base/result.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

struct LeaveOptions {
  const BrokerConfig& config;    // has no quorum
  engine::EngineOptions engine;  // of the data
};

// Makes the data directory of a cluster's member that of a broker that runs alone, before the
// engine opens it for good: with the same topics, of the same ids, as far as it has replicas. No
// controller is asked. Does nothing for a broker that runs alone already, but takes one back that
// was on its way into a cluster if its data are still its own. Errors are sentences for an
// operator. Blocks.
Status LeaveCluster(const LeaveOptions& options);

// The metadata of the broker `self` alone: it leads all partitions of which it has a replica, each
// in its next leader epoch. The others are left out: topics of which there is none here, and
// single partitions, which have no leader. Internal topics are whole, or no group would be served.
Result<MetadataImagePtr> ImageOfOneAlone(const MetadataImage& cluster, BrokerId self);

}  // namespace gneiss::server
