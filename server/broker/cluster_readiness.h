// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"
#include "server/admin/readiness.h"
#include "server/cluster/member/replica_catch_up.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// How a broker stands with the controllers.
struct Standing {
  bool is_serving = false;  // they let clients and leadership come
  bool is_heard = false;    // one of them answers
  bool lacks_most = false;  // their metadata lack most of what is on the disks
};

// Whether a replica's requests for a partition that is led here come.
using Fetches = std::function<bool(BrokerId replica, const Uuid& topic_id, PartitionId partition)>;

// What a member of a cluster adds: it is ready only while the controllers let it serve. Besides it
// says which replicas of the partitions that it leads are out of sync, and why. Threads: any.
Readiness AmongOthers(Readiness readiness, const MetadataImage& image, BrokerId self,
                      const Standing& standing, const Fetches& fetches);

// A broker that has started is not ready until it has its records: whoever waits for it goes on to
// stop the next one. It never waits for what may itself wait for this broker to be ready.
// Threads: any.
Readiness AwaitCatchUp(Readiness readiness, const MetadataImage& image, BrokerId self,
                       const ReplicaCatchUp::Pending& pending, std::chrono::nanoseconds uptime,
                       const Fetches& fetches);

}  // namespace gneiss::server
