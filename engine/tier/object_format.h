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
#include "engine/state/producer_state.h"
#include "engine/tier/bucket_format.h"
#include "protocol/records/record_batch.h"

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
  std::string producers;                    // at its end, for format::DecodeProducers

  // Those that end above `offset`.
  std::span<const Block> From(Offset offset) const;
};

// All fail with kCorrupt. The first completes an object that has only its begin and nonce from all
// of its bytes, and adds the leader epochs of its intact blocks.
Status RecoverObject(std::string_view bytes, RemoteObject& object,
                     std::vector<format::EpochStart>& epochs);
Result<ObjectTail> DecodeTail(std::string_view bytes, const RemoteObject& object);
Status VerifyBlock(std::string_view bytes, const ObjectTail::Block& block);

// ObjectWriter generates an object from a log, one block at a time. Threads: one at a time.
class ObjectWriter {
 public:
  struct Plan {
    // Has the begin, nonce and times, and as its end the offset that it must not pass.
    RemoteObject object;
    std::int64_t batch_bytes_max = 0;
    format::Producers producers{};
    Offset producers_at{0};  // the batches from here on change them
    TimestampMs idle_since = kNoTimestamp;
    std::vector<AbortedTransaction> open{};  // of an unstable object
  };

  // Borrows both. REQUIRES: there is a batch in the range, and all of it is stable unless the
  // object says otherwise.
  ObjectWriter(const PartitionLog& log, const Plan& plan);

  // As ObjectStore::Pieces.
  Result<std::string_view> Next();
  // Complete once Next has returned the end.
  const RemoteObject& object() const { return object_; }
  format::Producers Producers() const;

 private:
  Status WriteBlock(const ReadView& view);
  Status WriteTail();

  const PartitionLog& log_;
  const Plan& plan_;
  ProducerState producers_;
  RemoteObject object_;
  std::string piece_;
  std::vector<sst::DataBlock> index_;
  std::string block_list_;
  BatchPropertiesBuilder properties_;
  std::uint64_t batches_ = 0;
};

}  // namespace gneiss::engine::tier
