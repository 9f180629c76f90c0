// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/api/metadata_log.h"
#include "protocol/base/clock.h"
#include "protocol/base/result.h"
#include "server/cluster/migration/source_log.h"
#include "server/cluster/raft/quorum_probe.h"

namespace gneiss::server {

// Replays a broker's own metadata store: the log of a standalone broker, or the checkpoint of a
// broker in a cluster.
//
// A checkpoint may be a backup of any age, may have been restored before, and lacks the quorum's
// epoch. So its epochs and producer ids are advanced by the clock.
Result<SourceLog> ReadBrokerLog(engine::MetadataLog& log, TimestampMs now);

// The checkpoint of a broker in a cluster, unchanged. None for other stores.
Result<EncodedCheckpoint> EncodeCheckpoint(engine::MetadataLog& log);

// Replaces the metadata of `source` with a newer checkpoint of the same cluster.
Status AdoptCheckpoint(const EncodedCheckpoint& checkpoint, SourceLog& source);

}  // namespace gneiss::server
