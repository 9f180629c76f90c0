// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>

#include "engine/api/bucket.h"

namespace gneiss::engine::tier {

inline constexpr std::chrono::milliseconds kReportIntervalMin{1000}, kReportIntervalMax{10'000};

// The intact reports of the owner's latest generation that has any. Blocks.
Result<BrokerReports> ReadReports(ObjectStore& store, const Uuid& owner);

// Whether one of `seen` is written again within three intervals, or a new one appears. Blocks.
Result<bool> AwaitNextReport(ObjectStore& store, const RemoteOwner& owner,
                             const BrokerReports& seen);

// Sets the log end, and when the backup was complete. It is a problem if the partition's brokers
// have not reported as long as the others.
void ApplyReports(const BrokerReports& reports, PartitionBackup& backup);

}  // namespace gneiss::engine::tier
