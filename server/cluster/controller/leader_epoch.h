// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/api/metadata_log.h"
#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace gneiss::server {

// Begins the leader epoch in which a single node leads all of its partitions until its next start.
// Clients that see a new one ask where the last has ended: so they notice a log that a power cut
// has shortened, and go on at the cut (KIP-320). Kafka's controller writes a record for each
// partition; here one number, written down before anybody is told of it, stands for all.
//
// The first epoch is 0, as in Kafka. Later ones are the clock's seconds since 2026, or one above
// the last when that is more: thus a data directory that is brought back from a backup begins with
// an epoch that no client has seen, however often the broker had been started since.
Result<LeaderEpoch> BeginLeaderEpoch(engine::MetadataLog& log, TimestampMs now);
// The next one is above `last`.
Status SkipLeaderEpochs(engine::MetadataLog& log, LeaderEpoch last);

}  // namespace gneiss::server
