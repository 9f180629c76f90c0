// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/cluster/raft/raft_voter.h"
#include "server/metadata/metadata_fold.h"

namespace gneiss::server {

enum class Batching : std::uint8_t {
  kAtomic,
  kSplittable,  // every prefix of the records is safe to commit
};

// MetadataWriter appends the records of the active controller during one leader epoch. Its image
// includes uncommitted records, so plans need not wait for each other's commits.
// Threads: the voter's.
class MetadataWriter {
 public:
  using Completion = std::move_only_function<void(const Status&)>;

  // REQUIRES: `voter` leads, and `committed` has its whole log.
  MetadataWriter(RaftVoter& voter, MetadataImagePtr committed, std::size_t batch_records_max);
  ~MetadataWriter();  // pending completions get kNotLeader

  const MetadataImage& image() const { return planned_.image(); }
  std::size_t pending() const { return completions_.size(); }

  // Errors: kCorrupt for records that cannot be encoded or replayed, of which none is appended;
  // those of RaftVoter::Append, after which a prefix of splittable records may have been.
  Status Append(std::span<const MetadataRecord> records, Batching batching);
  // Runs when everything appended so far is committed, which may be at once.
  void AfterCommit(Completion completion);

  void OnCommit(MetadataImagePtr committed);
  // Frees the copies that planning has made, unless records are uncommitted.
  void ReleaseCopies();

 private:
  Result<std::vector<std::string>> EncodeAndReplay(std::span<const MetadataRecord> records);
  Status AppendBatches(std::span<const std::string> records, Batching batching);
  void RollBackToLogEnd();

  RaftVoter& voter_;
  const std::size_t batch_records_max_;
  MetadataImagePtr committed_;
  MetadataFold planned_;
  bool has_copies_ = false;
  std::deque<std::pair<Offset, MetadataRecord>> uncommitted_;
  std::deque<std::pair<Offset, Completion>> completions_;  // by the last offset that they wait for
};

}  // namespace gneiss::server
