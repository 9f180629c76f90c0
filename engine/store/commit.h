// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/api/partition_log.h"
#include "engine/database/database.h"
#include "engine/format/format.h"
#include "protocol/base/big_endian.h"
#include "protocol/base/clock.h"
#include "protocol/base/result.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine {

// Leave to commit, given by Committer::Admit. What was admitted before a failure is not written
// after it: it may build on what was lost.
struct Admission {
  std::uint64_t generation = 0;
  std::size_t bytes = 0;
};

// When an append that is written may be acknowledged.
struct AckCondition {
  Acks acks = Acks::kWritten;
  // The log's count when it accepted the append, which fails if that has risen since. Nothing for
  // fetched batches and for a sole replica, where a change of role truncates nothing.
  std::optional<std::uint64_t> leaderships_ended = std::nullopt;
};

// What a partition needs to know of a batch when its commit completes.
struct CommittedBatch {
  AppendResult result;
  std::size_t bytes = 0;
  TimestampMs max_timestamp = kNoTimestamp;
  AckCondition ack{};
  bool is_synced = false;  // and so are all batches before it
  bool is_replicated = false;
};

// The partition of an append, as the committer sees it. Threads: as Commit::done.
class AppendListener {
 public:
  // A replicated batch can be read, and stays whatever becomes of the fsync that it waits for.
  virtual void Written(const CommittedBatch& batch) = 0;
  virtual void Committed(const CommittedBatch& batch, const Status& status, AppendDone& done) = 0;

 protected:
  ~AppendListener() = default;
};

// One atomic change: a batch, facts, or both.
struct Commit {
  struct Batch {
    std::shared_ptr<Family> family;
    format::BatchKey key{};
    records::StampedHeader header;
    SharedBytes records;  // a slice of the producer's frame

    bool is_transactional() const {
      return (LoadBigEndian<std::int16_t>(&header.bytes()[records::kCrcStart]) &
              records::kTransactionalBit) != 0;
    }
  };
  std::optional<Batch> batch;
  std::vector<format::StateFact> facts;
  std::shared_ptr<Family> family{};  // of the partition that facts alone are about, if it has one
  // Facts that are known only when it is the commit's turn. Runs on the committer's thread.
  std::function<std::vector<format::StateFact>()> late_facts = nullptr;
  std::optional<std::string> erase_prefix;  // of state keys: all that begin so
  // All batches of a family that end at or behind an offset.
  struct Cut {
    std::shared_ptr<Family> family;
    format::BatchKey from{};
  };
  std::optional<Cut> cut{};
  std::vector<format::BatchKey> removed{};  // single batches of `family`
  Admission admission;
  bool joins_previous = false;  // is one write with the commit before it
  bool is_proof = false;        // that all are on disk which it joins: not there without them
  bool sync = false;            // completes only after an fsync
  bool syncs_segments = false;  // with `sync` and no batch: also of the segments of `family`
  std::optional<TimePoint> sync_by{};  // an fsync is due by then, but nobody waits for it
  bool defers_sync = false;            // with `sync_by`; see AppendTerms
  // Runs once, in the order of Enqueue: on the thread that writes, or for a batch on one that
  // fsyncs. Must not block.
  std::move_only_function<void(const Status&)> done;
  // Takes the place of `done` for a producer's batch. A closure of this size would be allocated by
  // one thread and freed by another, for every batch.
  struct Append {
    std::shared_ptr<AppendListener> listener;
    CommittedBatch batch;
    AppendDone done;
  };
  std::optional<Append> append{};

  void NoteWritten() const {
    if (append && sync && append->batch.is_replicated) append->listener->Written(append->batch);
  }
  void Complete(const Status& status) {
    append ? append->listener->Committed(append->batch, status, append->done) : done(status);
  }
};

}  // namespace gneiss::engine
