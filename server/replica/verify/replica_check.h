// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/api/partition_log.h"
#include "protocol/messages/gneiss/check_replica.h"

namespace gneiss::server {

// Serves a CheckReplica request by the read path of consumers. Blocks. Threads: any.
protocol::CheckReplicaResponse CheckReplica(const engine::PartitionLog& log,
                                            const protocol::CheckReplicaRequest& request);

}  // namespace gneiss::server
