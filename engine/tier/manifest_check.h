// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/log/rocks_partition_log.h"
#include "engine/tier/partition_bucket.h"

// Checks and corrections of a manifest. They block, and do not write it: see
// PartitionBucket::Assume.
namespace gneiss::engine::tier {

// Marks the object as lost or intact. Fails if the store is unavailable.
Status CheckObject(const PartitionBucket& bucket, RemoteObject& object, CheckDepth depth);

// Loads the manifest, compares it with a listing, and marks the objects that are lost. If it is
// itself lost or ends below `known_end`, those that it does not name are read
// whole and added. Otherwise only those that replace lost ones are, since any other may be a
// deposed writer's. Returns whether it had to be rebuilt.
Result<bool> LoadAndCheck(PartitionBucket& bucket, RemoteUse use, Offset known_end = Offset(0));

// After that, for a restore, which cannot know whether the manifest was put back to an older
// version.
Status AddUnnamedObjects(const PartitionBucket& bucket, Manifest& manifest,
                         bool only_for_lost = false);

// For an owner that has taken its bucket back: drops the objects of the other one's history, and
// brings back those that it has expired.
Status RevertTakeover(PartitionBucket& bucket, const RocksPartitionLog& log);

// Adds placeholders for what is missing between the log start and the tiered end.
void PadToLog(PartitionBucket& bucket, const RocksPartitionLog& log);

}  // namespace gneiss::engine::tier
