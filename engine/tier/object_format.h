// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/api/partition_log.h"
#include "engine/files/sst_format.h"
#include "engine/rocks/batch_properties.h"
#include "engine/tier/bucket_format.h"

// The SSTs of tiered storage (docs/on-disk-format.md#tiered-storage).
namespace gneiss::engine::tier {

// What follows the data blocks of an object.
struct ObjectTail {
  struct Block {
    Offset begin;
    Offset end;
    std::uint32_t at = 0;
    std::uint32_t bytes = 0;  // with its trailer
    TimestampMs max_timestamp = kNoTimestamp;
  };
  std::vector<Block> blocks;                // they cover the object without gaps
  std::vector<AbortedTransaction> aborted;  // all that overlap the object, by first offset

  // Those that end above `offset`.
  std::span<const Block> From(Offset offset) const;
};

// Both fail with kCorrupt.
Result<ObjectTail> DecodeTail(std::string_view bytes, const RemoteObject& object);
Status VerifyBlock(std::string_view bytes, const ObjectTail::Block& block);

// ObjectWriter generates an object from a log, one block at a time. Threads: one at a time.
class ObjectWriter {
 public:
  // `plan` has the begin, nonce and time of the object, and the offset that it must not pass.
  // REQUIRES: there is a batch in that range, and all of it is below the last stable offset.
  ObjectWriter(const PartitionLog& log, const RemoteObject& plan, std::int64_t batch_bytes_max);

  // As ObjectStore::Pieces.
  Result<std::string_view> Next();
  // Complete once Next has returned the end.
  const RemoteObject& object() const { return object_; }

 private:
  Status WriteBlock(const ReadView& view);
  Status WriteTail();

  const PartitionLog& log_;
  const Offset bound_;
  const std::int64_t batch_bytes_max_;
  RemoteObject object_;
  std::string piece_;
  std::vector<sst::DataBlock> index_;
  std::string block_list_;
  BatchPropertiesBuilder properties_;
  std::uint64_t batches_ = 0;
};

}  // namespace gneiss::engine::tier
