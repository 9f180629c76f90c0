// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "engine/api/partition_log.h"
#include "engine/database/database.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/shared_bytes.h"

namespace gneiss::engine {

// Whether what a cursor has passed stays in memory.
enum class Pinning {
  kKeep,  // Share() may be used
  kPass,  // for scans, which would hold everything they have seen
};

// BatchCursor walks the batches of one partition: first those that RocksDB has, then those in
// segments. It keeps every batch that it has shown where it is: in a memtable, or in the mapping of
// a file. What Share() returned stays valid until the last of them goes, though the family be
// flushed, compacted or dropped meanwhile; files and memtables are not given back until then.
// What cannot be read it never passes over: Seek and Next fail there.
// With ReadTier::kMemory it shows what is in memtables and all that is in segments, unverified.
// Threads: one at a time; the slices any.
class BatchCursor : public std::enable_shared_from_this<BatchCursor> {
 public:
  // A view of the family as it is now.
  static std::shared_ptr<BatchCursor> Open(std::shared_ptr<const Family> family, ReadTier tier,
                                           Pinning pinning);

  // Moves to the first batch whose last offset is at least `offset`. Fails like Load.
  Status Seek(Offset offset);
  Status Next();

  // False behind the last batch.
  bool valid() const { return valid_; }

  // REQUIRES: valid().
  Offset base_offset() const { return base_offset_; }
  Offset last_offset() const { return last_offset_; }
  std::span<const std::byte> bytes() const { return bytes_; }
  SharedBytes Share();  // REQUIRES: opened with Pinning::kKeep
  bool is_in_segment() const { return stored_.has_value(); }

 private:
  BatchCursor(std::shared_ptr<const Family> family, ReadTier tier, Pinning pinning);

  rocksdb::Iterator& iterator();
  // Checks what is under the iterator: kCorrupt unless key = base offset + last offset delta and
  // the length is that of the batch. The batch's CRC covers neither.
  Status Load();
  Status EnterSegments(Offset offset);
  Status ShowSegment(Result<std::optional<Segment::StoredBatch>> batch);

  const std::shared_ptr<const Family> family_;  // outlives the iterator
  const ReadTier tier_;
  const Pinning pinning_;
  // Taken before the iterator is made: what RocksDB takes over in between is in both.
  const std::shared_ptr<const SegmentList::Segments> segments_;
  std::unique_ptr<rocksdb::Iterator> iterator_;  // made on first use; readers at the end need none
  std::size_t segment_ = 0;                      // of segments_, once stored_ is set
  std::optional<Segment::StoredBatch> stored_;   // in a segment; else under the iterator
  std::size_t verified_until_ = 0;               // position in that segment
  std::size_t loaded_until_ = 0;                 // likewise
  bool valid_ = false;
  Offset base_offset_;
  Offset last_offset_;
  std::span<const std::byte> bytes_;
};

}  // namespace gneiss::engine
