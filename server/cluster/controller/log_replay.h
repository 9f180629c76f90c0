// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/api/metadata_log.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/cluster/controller/metadata_snapshots.h"

namespace gneiss::server {

// Reads what the metadata log of a broker that runs alone leads to. Partitions that were led in an
// older epoch than `leader_epoch` are led in that. Errors are sentences for an operator: records of
// a newer version, a damaged log.
Result<MetadataSnapshots::Replayed> ReplayLog(engine::MetadataLog& log,
                                              LeaderEpoch leader_epoch = LeaderEpoch(0));

// The error is a sentence for an operator.
Status CheckIsNotBeingRestored(engine::MetadataLog& log);

}  // namespace gneiss::server
