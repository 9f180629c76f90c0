// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "server/replica/fetch/fetched_partition.h"
#include "server/testing/replication/scheduler.h"
#include "server/testing/stepped_log.h"

namespace gneiss::server::replication_simulation {

struct Transaction {
  std::optional<records::ControlType> outcome;  // as its coordinator has decided
  Offset marker = kNoOffset;                    // the first that is committed
};

// Oracle knows what clients have sent, and keeps the one log that all replicas have to agree with:
// each batch that was ever below a high watermark.
class Oracle {
 public:
  using BatchId = TimestampMs;  // a batch carries it as its timestamp

  explicit Oracle(Scheduler& time) : time_(time) {}

  // The first problem stops the simulation.
  void Blame(const auto&... words) {
    if (!problem_.empty()) return;
    std::ostringstream text;
    (text << ... << words);
    problem_ = text.str();
    time_.Stop();
  }
  const std::string& problem() const { return problem_; }

  BatchId NewBatch(std::shared_ptr<Transaction> transaction);
  // A leader has accepted DeleteRecords. Nothing is promised below that offset.
  void NoteDeleted(Offset to) { deleted_to_ = std::max(deleted_to_, to); }
  Offset deleted_to() const { return deleted_to_; }
  Offset committed_end() const { return Offset(std::ssize(committed_)); }

  // The high watermark of `log` has passed [from, to), in that leader epoch.
  void NoteCommitted(const testing::SteppedLog& log, Offset from, Offset to, LeaderEpoch epoch);
  void CheckAcknowledged(BatchId id, const engine::AppendResult& result);
  // A replica does not know whether the markers from before its restart, below `loaded_end`, are
  // replicated. Neither does Kafka's.
  void CheckConsumed(Offset from, const FetchedPartition& fetched, Offset loaded_end);
  // The replica ends no earlier than what was committed before that leader epoch.
  void CheckHasCommitted(const char* role, const testing::SteppedLog& log, LeaderEpoch before);
  // It may have forgotten a producer, but none of those that it knows is out of date.
  void CheckProducers(const testing::SteppedLog& log);
  // It has all that was committed, nothing else, and the state that follows from it.
  void CheckFinal(const testing::SteppedLog& log);

 private:
  struct Sent {
    std::shared_ptr<Transaction> transaction;
    Offset committed_at = kNoOffset;
  };
  struct Committed {
    testing::MemoryStore::Batch batch;
    LeaderEpoch epoch;  // in which the high watermark passed it
  };

  Sent& SentOf(BatchId id) { return sent_.at(static_cast<std::size_t>(id)); }
  const Committed* At(Offset offset) const;
  bool IsCommitted(Offset offset, const SharedBytes& batch) const;
  void Commit(const testing::MemoryStore::Batch& batch, LeaderEpoch epoch);
  void CheckStable(const records::BatchHeader& batch, bool is_dropped, Offset loaded_end);

  Scheduler& time_;
  std::vector<Sent> sent_;            // by id
  std::vector<Committed> committed_;  // by offset
  std::map<ProducerId, records::BatchHeader> last_batches_;
  Offset deleted_to_{0};
  std::string problem_;
};

}  // namespace gneiss::server::replication_simulation
