// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

namespace gneiss::engine {

// What others have found out about a replica. A mark lasts until it is cleared, or the replica is
// deleted or fully truncated. ON DISK, as bits: never renumber.
enum class ReplicaMark : std::uint8_t {
  kPatched = 1,      // a compacted log has batches of another replica, so deleted keys may stay
  kFoundWrong = 2,   // by gneiss cluster verify. Clearing it also clears the next one
  kProvenWrong = 4,  // besides, not just outvoted, and another replica is intact
  kNeedsReplacement = 8,  // it is to leave the ISR and be fetched again. Not stored
};

// All that a log knows about whether it can be trusted. PlanForReplica decides what follows.
struct ReplicaHealth {
  bool Has(ReplicaMark mark) const { return (marks & static_cast<std::uint8_t>(mark)) != 0; }

  bool is_unreadable = false;  // a read has met damage that is not repaired yet
  bool has_hole = false;       // damage has taken records that it has yet to fetch again
  // Records from before the restart are not committed yet. Markers among them count for the last
  // stable offset, although outside the ISR they may have diverged, and end the wrong transaction.
  bool has_unconfirmed_tail = false;
  std::uint8_t marks = 0;

  // As found when the log was opened.
  // It is compacted and lacked records, of which the leader may have removed tombstones since.
  bool was_outdated = false;
  bool had_losses = false;  // anywhere in the log
  std::int64_t records_lost_at_end = 0;
};

}  // namespace gneiss::engine
