// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <unordered_map>
#include <vector>

#include "engine/format/format.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/records/control_record.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine {

// ProducerState is what one partition knows of the producers that wrote to it with a producer id:
// their epochs and their last batches, by which retries are recognised and gaps are refused
// (KIP-98). Pure: no clock, no storage. Threads: one at a time.
class ProducerState {
 public:
  using Entry = format::ProducerFact;
  struct TrackedEntry : Entry {
    Offset changed_until{0};  // the end of its last batch or marker; 0 if it was restored since
  };
  using Entries = std::unordered_map<ProducerId, TrackedEntry>;

  // The offsets that an earlier append of the same batch was given.
  struct Duplicate {
    Offset base_offset;
    Offset last_offset;
    TimestampMs timestamp = kNoTimestamp;
  };

  // Judges a batch that has a producer id. Nothing: it may be appended. Errors: kFencedProducer
  // for an epoch that is over, kOutOfOrderSequence for a sequence that does not follow,
  // kInvalidTransactionState for one outside the transaction that its producer has open.
  Result<std::optional<Duplicate>> Check(const records::BatchHeader& batch) const;

  // Judges a transaction marker: kFencedProducer, kFencedCoordinator. From version 2 on it has to
  // raise the epoch, if it is not one that is repeated.
  Status CheckMarker(const records::BatchHeader& batch, const records::TransactionMarker& marker,
                     std::int16_t transaction_version) const;

  bool HasOpenTransaction(ProducerId id, std::int16_t epoch) const;

  // Takes a data batch that Check let pass and that has its offsets now.
  const Entry& Append(const records::BatchHeader& batch, TimestampMs now);

  // Takes a transaction marker that CheckMarker let pass. The entry's open transaction is over; in
  // transactions of version 2 the marker's epoch is the one after the producer's.
  const Entry& EndTransaction(const records::BatchHeader& marker, std::int32_t coordinator_epoch,
                              TimestampMs now);

  // Takes a marker that log compaction has emptied: only the producer epoch is left of it.
  const Entry& TakeEmptiedMarker(const records::BatchHeader& marker, TimestampMs now);

  // Takes any stored batch that has a producer id. `marker` is that of a control batch.
  void Replay(const records::BatchHeader& batch,
              const std::optional<records::TransactionMarker>& marker, TimestampMs now);

  // As read from the state family.
  void Restore(ProducerId id, Entry entry) { entries_[id] = {std::move(entry)}; }

  // Whether a producer has not written since `deadline` and has no open transaction.
  static bool IsIdleSince(const Entry& entry, TimestampMs deadline) {
    return entry.last_update <= deadline && entry.txn_first_offset == kNoOffset;
  }
  // Forgets the producers that are idle since then; returns their ids.
  std::vector<ProducerId> ForgetIdleSince(TimestampMs deadline);

  // What a replica has to find in the log to derive a producer's state.
  struct LastRecord {
    std::int16_t epoch = -1;
    Offset data_offset = kNoOffset;  // end of its last data batch in that epoch, if it has one
  };
  struct LastRecords {
    std::unordered_map<ProducerId, LastRecord> known{};
    std::optional<ProducerId> incomplete_from{};  // others from this id on may be active, too
  };
  // Batches at or above the high watermark do not count, because they may still be truncated.
  static LastRecord LastRecordOf(const Entry& entry, Offset high_watermark);

  const Entry* Find(ProducerId id) const;
  const Entries& entries() const { return entries_; }

 private:
  friend class ProducerCache;
  Entry& Change(const records::BatchHeader& batch);

  Entries entries_;
};

}  // namespace gneiss::engine
