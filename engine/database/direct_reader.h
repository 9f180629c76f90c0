// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>

#include "engine/api/partition_log.h"
#include "engine/database/database.h"
#include "protocol/base/ids.h"

namespace gneiss::engine {

// Returns the same batches as ReadBatches (partition_reader.h) at a fraction of the cost: it walks
// the data blocks of SSTs and segments itself. Each block's checksum is verified on every read.
//
// Nothing if it meets anything unusual, such as damage, a tombstone or overlapping files: errors
// are left to ReadBatches. With ReadTier::kMemory also nothing if it would need the disk.
//
// REQUIRES: as ReadBatches; and with ReadTier::kAll no SST holds batches that were truncated.
// Threads: any.
std::optional<ReadView> ReadDirectly(const std::shared_ptr<const Family>& family, Offset from,
                                     const ReadLimits& limits);

}  // namespace gneiss::engine
