// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "engine/api/partition_log.h"
#include "engine/database/database.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

// Reads of one family that need nothing of the partition's mutable state. Threads: any.
namespace gneiss::engine {

struct FoundBatches {
  ReadView view;
  Offset end;                    // behind the last of them
  std::optional<Error> failure;  // why there are no more: what follows cannot be read
};

// Whole batches from the one that holds `from`, as PartitionLog::Read with ReadTier::kAll. Their
// checksums are verified, so their pages are in memory afterwards.
// Fails only where the first batch cannot be read.
// REQUIRES: from < limits.upper_bound, and upper_bound is not above the log's end.
Result<FoundBatches> ReadBatches(std::shared_ptr<const Family> family, Offset from,
                                 const ReadLimits& limits);

// The offset behind the last batch that RocksDB has, be it damaged; 0 without any. Segments may
// follow.
Result<Offset> EndInRocks(const Family& family);
// The same from the memtables and the MANIFEST. It includes truncated batches that are still in
// SSTs.
Result<Offset> EndWithoutReading(const Family& family);

// The bytes of the batches that hold offsets in [from, to), by looking at each. What cannot be read
// counts as 0.
std::int64_t CountBytes(std::shared_ptr<const Family> family, Offset from, Offset to,
                        ReadTier tier);

// The same, from the files' properties and the memtables' entries. Looks at single batches only of
// the file that `from` lies in.
std::int64_t BytesBetween(const std::shared_ptr<const Family>& family, Offset from, Offset to);

}  // namespace gneiss::engine
