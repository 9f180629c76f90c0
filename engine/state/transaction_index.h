// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "engine/format/format.h"
#include "protocol/base/ids.h"

namespace gneiss::engine {

// TransactionIndex knows which transactions are open in a partition, which bounds what
// read_committed consumers may see, and which were aborted, which tells them what to drop.
// An aborted transaction takes about 6 bytes until retention or log compaction removes its batches.
// A failed allocation loses none of those that were known. Pure. Threads: one at a time.
class TransactionIndex {
 public:
  // The first batch of a transaction got this offset.
  void Open(Offset first_offset) { open_.emplace(first_offset, kNoOffset); }

  // A marker at `marker_offset` ended the transaction that began at `first_offset`. Until the
  // marker is below the high watermark the transaction counts as open.
  void Commit(Offset first_offset, Offset marker_offset);
  // The same; returns what is to be remembered of it.
  format::AbortedTxn Abort(ProducerId id, Offset first_offset, Offset marker_offset);

  // Where read_committed readers stop. Forgets ended transactions that are below the watermark.
  Offset LastStable(Offset high_watermark);

  // Aborted transactions with records or a marker in [from, to), by first offset.
  std::vector<format::AbortedTxn> AbortedIn(Offset from, Offset to) const;

  // Forgets, and returns, aborted transactions that lie wholly below the log start.
  std::vector<format::AbortedTxn> TruncateBelow(Offset log_start);

  // Forgets aborted transactions of which log compaction has left nothing.
  void Forget(const std::vector<format::AbortedTxn>& spent);

  // Takes over those that have ended below `log_end`, but still count as open. That is not stored.
  void KeepUnreplicated(const TransactionIndex& earlier, Offset log_end);

  // As read from the state family, in the order of its keys.
  void RestoreAborted(const format::AbortedTxn& txn);

 private:
  // Consecutive aborted transactions as varints, each relative to the one before.
  struct Chunk {
    void Add(const format::AbortedTxn& txn);
    std::vector<format::AbortedTxn> Decode() const;

    Offset last_offset{0};  // of the last one, as is the id
    ProducerId producer_id{0};
    std::string bytes;
  };

  std::map<Offset, Offset> open_;  // first offset -> marker's offset, or kNoOffset
  std::vector<Chunk> aborted_;     // by last offset; none is empty
};

}  // namespace gneiss::engine
