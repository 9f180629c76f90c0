// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>

#include "engine/api/engine.h"
#include "engine/api/partition_log.h"

// Checks of what the device holds, which the page cache may hide from reads until a reboot. They
// block. REQUIRES: engines and logs come from Engine::Open. Threads: any.
namespace gneiss::engine {

// Called with the size of each read. An error ends the check.
using ScanPace = std::function<Status(std::size_t bytes)>;

// Verifies the blocks of the SSTs and segments with the offsets [from, to). After kCorrupt the log
// counts as damaged, as after a failed read. kWouldBlock: it was closed, moved or truncated.
// An open segment that had an append within `idle_min` is skipped: a direct read holds the file's
// lock, so appends would wait for the disk.
Status VerifyOnDevice(const PartitionLog& log, Offset from, Offset to,
                      const ScanPace& pace = nullptr, std::chrono::milliseconds idle_min = {});

// The files that partitions share: the WALs and the partition state of the stores, and the
// metadata. One that differs from its cached pages is logged, and replaced by a flush or a
// compaction. Not together with Close.
void ScanSharedFiles(Engine& engine, const ScanPace& pace);

}  // namespace gneiss::engine
