// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/base/result.h"
#include "server/cluster/migration/source_log.h"
#include "server/cluster/raft/raft_types.h"

// The snapshot that a new quorum starts from. Its end offset and epoch are above those of the
// source, so running brokers load it in place of what they have replayed. That also discards an
// open metadata transaction.
namespace gneiss::server {

// For a change between Kafka's controllers and ours. Brokers and partitions stay as they are.
Result<RaftSnapshot> MigrationSnapshot(const SourceLog& source);

// For a standalone broker, which is fenced until it registers with the quorum.
Result<RaftSnapshot> StandaloneSnapshot(const SourceLog& source);

// For metadata that may lack committed changes. No ISR is trusted, so the replica with the longest
// log is elected, and epochs and producer ids skip those that the lost quorum may have assigned.
// It sets gneiss.recovery.
Result<RaftSnapshot> RecoverySnapshot(const SourceLog& source);

}  // namespace gneiss::server
