// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "engine/api/quorum_store.h"
#include "protocol/base/result.h"
#include "protocol/messages/data/voters_record.h"
#include "protocol/wire/records.h"
#include "server/cluster/raft/membership.h"
#include "server/cluster/raft/raft_codec.h"
#include "server/cluster/raft/raft_types.h"

namespace gneiss::server {

// The replicated state, other than the records, after some entry.
struct AppliedState {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  RaftMembership membership{};
  std::vector<RaftEpochEnd> epoch_ends{};  // of the latest epochs

  RaftEpochEnd end() const { return epoch_ends.empty() ? RaftEpochEnd() : epoch_ends.back(); }
  engine::QuorumSnapshot ToSnapshot(SharedBytes data) const;
};

// CommittedLog maps committed Raft entries to KRaft's log: the latest snapshot and the recent
// batches, in memory. Every decision in it depends on the entries alone, so all voters agree.
// Threads: one.
class CommittedLog {
 public:
  // Errors: kMalformed or kCorrupt; kUnsupportedVersion.
  static Result<CommittedLog> FromSnapshot(const SharedBytes& metadata, const SharedBytes& data);

  // At most one is set. A batch counts only if it starts at the end offset and its epoch is the
  // entry's term: any other was planned on a state that did not commit.
  struct Effect {
    std::optional<RaftBatch> batch{};
    std::optional<MemberChange> change{};
  };
  Effect Apply(const RaftEntry& entry);

  // Takes `data` as the snapshot of the applied state and drops old batches, down to about
  // `retained_bytes`. Returns the last index that is no longer needed.
  std::uint64_t Compact(SharedBytes data, std::size_t retained_bytes);

  const AppliedState& applied() const { return applied_; }
  const RaftSnapshot& snapshot() const { return snapshot_; }
  const engine::QuorumSnapshot& stored_snapshot() const { return stored_snapshot_; }
  std::size_t bytes_since_snapshot() const { return bytes_since_snapshot_; }
  TimestampMs last_timestamp() const { return last_timestamp_; }
  // The last VotersRecord; empty if there is none. It lags behind the membership.
  const protocol::VotersRecord& last_voters() const { return last_voters_; }
  Offset start_offset() const;
  Offset end_offset() const { return applied_.end().end_offset; }
  // The end offset of a replica that has the entries up to `index`; kNoOffset if too old to tell.
  Offset EndOffsetAt(std::uint64_t index) const;

  // Set if a log that ends at `offset` in `epoch` is not a prefix of this one.
  std::optional<RaftEpochEnd> FindDivergence(Offset offset, LeaderEpoch epoch) const;
  // Whole batches from the one that holds `offset`; the first even if it is larger.
  wire::Records Read(Offset offset, std::size_t bytes_max) const;

 private:
  struct Retained {
    std::uint64_t index;
    RaftBatch batch;
  };

  std::optional<RaftBatch> ApplyBatch(const RaftEntry& entry);
  std::optional<MemberChange> ApplyMembership(const RaftEntry& entry);
  void ReadVoters(const SharedBytes& batches);

  AppliedState applied_;
  RaftSnapshot snapshot_;
  engine::QuorumSnapshot stored_snapshot_;
  std::deque<Retained> batches_;
  std::uint64_t start_index_ = 0;  // the log ended at start_offset() after this entry
  std::size_t bytes_since_snapshot_ = 0;
  TimestampMs last_timestamp_ = 0;
  protocol::VotersRecord last_voters_;
};

}  // namespace gneiss::server
