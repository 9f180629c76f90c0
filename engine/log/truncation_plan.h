// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "engine/format/format.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine {

struct TruncationAim {
  enum class Kind {
    kCut,      // PartitionLog::Truncate
    kRestart,  // PartitionLog::TruncateFullyAndStartAt
  };
  // What precedes a log that restarts at the tiered end.
  struct Adopted {
    format::Tier tier;
    std::vector<format::EpochStart> epochs;
    format::Producers producers;
    std::uint64_t cuts = 0;  // after another truncation the log may have caught up without it
  };

  Kind kind;
  Offset offset;                    // where the log is to end, or to begin anew
  LeaderEpoch as = kNoLeaderEpoch;  // in which it follows
  std::shared_ptr<const Adopted> adopted = nullptr;
  bool has_diverged = false;  // so its records are set aside also if they end below `offset`
};

// What a truncation removes.
struct TruncatedTail {
  // For each stored batch that ends at or after `begin`, in order.
  void Add(const records::BatchHeader& batch, const format::EarlierEpochs& earlier);

  Offset begin;  // the log's new end
  std::vector<format::BatchKey> batches{};
  std::set<ProducerId> producers{};  // that have something there
  bool is_range = false;  // too many batches to name: `producers` may then have others, too
};

// How a truncation reads the store. All of them may block.
struct TruncationReads {
  using BatchVisitor = std::function<Status(const records::RecordBatchView&)>;
  // Visits the batches that overlap [from, to).
  std::function<Status(Offset from, Offset to, const BatchVisitor&)> batches;
  // See PartitionState::remembered.
  std::function<Result<format::Producers>(Offset)> producer_snapshot;
  std::function<Result<std::optional<format::ProducerFact>>(ProducerId)> producer;
};

}  // namespace gneiss::engine
