// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <span>
#include <string_view>
#include <vector>

#include "engine/files/file_mapping.h"
#include "engine/files/wal_scan.h"
#include "engine/segment/segment_directory.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

struct SegmentBatch {
  Offset base_offset;
  Offset last_offset;
  std::string_view bytes;  // for the call only
};

struct SegmentScan {
  std::vector<DamagedBytes> damage;
  Offset end;  // behind the last batch that was read
};

// Reads the segment at `path`, sealed or not, past its damage: calls `block` with the batches of
// each block whose checksum is right, in order, and goes on at the next such block behind each that
// is not. What no whole block follows is no damage, but what a crash leaves or the index of a
// sealed one. Errors: kStorage when the file cannot be opened, and whatever `block` returns.
// With `SegmentFile()` for `file` the offsets may have gaps, as those of an SST do.
using SegmentBlock = std::span<const SegmentBatch>;
Result<SegmentScan> ScanSegment(const std::filesystem::path& path, const SegmentFile& file,
                                const std::function<Status(SegmentBlock)>& block);
// The same with a file that is mapped. Where the disk could not read all of it, what no whole block
// follows is damage, too: there may have been one.
Result<SegmentScan> ScanMapped(const FileMapping& mapping, const SegmentFile& file,
                               const std::function<Status(SegmentBlock)>& block);

// Goes on after a scan that has ended at `end`, with the blocks that the journal has for the
// segment (ReadJournaledTails). Returns the new end.
Result<Offset> ScanJournaledTail(std::string_view blocks, Offset end,
                                 const std::function<Status(SegmentBlock)>& block);

// Whether all data blocks of a segment that was fsynced and closed are readable, the last one too.
// Those that its index covers are not read: a start keeps them in any case.
bool IsCompleteSegment(const std::filesystem::path& path, const SegmentFile& file);

// Whether `text` goes on with a whole block of batches from `next` on, somewhere.
bool HasBlock(std::string_view text, Offset next);

// The segments of a store by family, oldest first, without opening it. Errors: kStorage.
Result<std::vector<SegmentFile>> ListSegments(const std::filesystem::path& store);

}  // namespace gneiss::engine
