// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "engine/database/database.h"
#include "engine/format/format.h"
#include "engine/state/arrival_times.h"
#include "engine/state/leader_epochs.h"
#include "engine/state/producer_cache.h"
#include "engine/state/transaction_index.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/records/control_record.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine {

using StateFacts = std::vector<format::StateFact>;

// PartitionState is what a partition knows besides its batches, as it will be when all that is
// enqueued is written. Each change adds the facts that go to disk together with it.
// Pure but for Load. Threads: one at a time.
class PartitionState {
 public:
  // Reads a partition back: its facts, and its end from the last key of its family. No scan. A log
  // that ends before its checkpoint, or before `ended_at`, is reported, and goes on behind that: no
  // offset that was given once is given again.
  // A log whose first batch lies above its log start has lost records there, and starts with that
  // batch; unless log compaction has been over what is missing, or `gaps` says that it may have,
  // or another copy can fill its hole.
  // `replayed`: from FactsSince, if that has just run. It is taken, which saves reading all
  // producers again.
  enum class Gaps { kLost, kCompacted };
  static Result<PartitionState> Load(const Family& state, const Family* family,
                                     const format::PartitionRef& ref, Gaps gaps,
                                     Offset ended_at = Offset(0),
                                     Replication replication = Replication::kNone,
                                     ProducerCache* replayed = nullptr);

  // What batches from `from` on have changed of the facts that the state family has. They are told
  // by the batches alone while a partition is segmented. Reads the batches' headers; `tell` gets
  // the base offset of each, and what it has changed. If the family is segmented, it has to add
  // that to the facts of the segments, where evicted producers are looked up.
  static Status FactsSince(const Family& state, const std::shared_ptr<const Family>& family,
                           const format::PartitionRef& ref, Offset from, TimestampMs now,
                           const std::function<void(Offset, StateFacts)>& tell,
                           Replication replication = Replication::kNone,
                           ProducerCache* producers_after = nullptr);

  PartitionState() = default;
  explicit PartitionState(const format::PartitionRef& ref) : ref_(ref) {}

  Offset log_start() const { return log_start_.offset; }  // the local one
  const format::LogStart& log_start_fact() const { return log_start_; }
  // The log start offset that clients see: it includes what is only in tiered storage.
  const format::LogStart& visible_start() const { return tier_ ? tier_->log_start : log_start_; }
  const std::optional<format::Tier>& tier() const { return tier_; }
  StateFacts SetTier(const std::optional<format::Tier>& tier);
  // Where the batches end that Load found; below next_offset() when records were lost.
  Offset found_end() const { return found_end_; }
  Offset next_offset() const { return next_offset_; }  // the one that the next append gets
  // For a log that gets what it has lost from another broker: it ends where its batches do.
  void EndWhereFound() { next_offset_ = found_end_; }
  Offset known_high_watermark() const;  // that of the last clean stop, as far as there are batches
  Offset checkpointed_end() const { return checkpoint_ ? checkpoint_->log_end : Offset(0); }
  Offset first_dirty() const { return first_dirty_; }  // log compaction has been over what is below
  ProducerCache& producers() { return producers_; }
  const ProducerCache& producers() const { return producers_; }
  const LeaderEpochs& epochs() const { return epochs_; }
  ArrivalTimes& arrivals() { return arrivals_; }
  const ArrivalTimes& arrivals() const { return arrivals_; }
  format::StateFact ArrivalsFact();
  TransactionIndex& transactions() { return transactions_; }
  const TransactionIndex& transactions() const { return transactions_; }

  // ---- Cuts ----

  // Where others have copies the end of this log may be cut off. Then producers have to be again as
  // they were, so now and then all of them are written down, until there are newer ones of below
  // the high watermark. Nothing: there are no other copies.
  void RememberProducers(std::optional<Offset> high_watermark) { settled_ = high_watermark; }
  // The log's ends at which that was done, ascending; and what was written down at one of them.
  const std::vector<Offset>& remembered() const { return remembered_; }
  // An entry with this id says that cold producers are left out; last_update is their highest id.
  static constexpr ProducerId kColdProducers{-1};
  static Result<format::Producers> ProducersAt(const Family& state, const format::PartitionRef& ref,
                                               Offset end);

  // Producers as they were once; nothing for one that was not known then.
  using ProducersThen = std::map<ProducerId, std::optional<format::ProducerFact>>;
  // What changes on disk when the log is cut off at `end`. Here nothing does: Load reads it back.
  StateFacts CutAt(Offset end, const ProducersThen& producers) const;

  // What is to be written with that; and as it was loaded.
  format::Cut NextCut(Offset end, format::LeftInFiles left) const;
  const std::optional<format::Cut>& cut() const { return cut_; }
  format::LeftInFiles left_in_files() const {
    return cut_ ? cut_->left : format::LeftInFiles::kNothing;
  }
  bool has_cut_files() const { return left_in_files() != format::LeftInFiles::kNothing; }
  void EndCut() { cut_->left = format::LeftInFiles::kNothing; }

  // Where the first hole begins (holes.h), if there is one. A cut up to there ends it.
  std::optional<Offset> hole() const;
  // Whether Load found the oldest records of a replica missing. Its log start offset stays: as a
  // leader it would have the other replicas delete theirs.
  bool lacks_start() const { return lacks_start_; }
  // How many records Load found missing at the end.
  std::int64_t lost_at_end() const { return lost_at_end_; }
  StateFacts ForgetHole();

  // What was written before the partition's topic was made, if anything was.
  const std::optional<format::EarlierEpochs>& earlier_epochs() const { return earlier_epochs_; }

  // Whether the binding of the partition's family is on disk, or on its way.
  bool bound() const { return bound_; }
  void set_bound() { bound_ = true; }

  void BeginEpoch(LeaderEpoch epoch) { epochs_.Begin(epoch, next_offset_); }
  void ForgetEmptyEpochs() { epochs_.TruncateFrom(next_offset_); }

  // Gives a batch its offsets and leader epoch. `marker` is that of a control batch.
  // REQUIRES: producers().Check let the batch pass, if it has a producer id.
  StateFacts Append(records::BatchHeader& header,
                    const std::optional<records::TransactionMarker>& marker, TimestampMs now);

  // Takes a batch that has them from its leader.
  StateFacts Take(const records::BatchHeader& header,
                  const std::optional<records::TransactionMarker>& marker, TimestampMs now);

  // REQUIRES: log_start() < to.offset <= next_offset().
  StateFacts AdvanceLogStart(const format::LogStart& to);

  // Log compaction has been over everything below `first_dirty` and has found nothing left of the
  // aborted transactions in `spent`.
  StateFacts RecordClean(Offset first_dirty, const std::vector<format::AbortedTxn>& spent);

  // Forgets producers that have not written since `deadline`.
  void ForgetIdleProducers(TimestampMs deadline, StateFacts& facts);
  // The same for some cold ones. REQUIRES: producers().is_sweeping().
  void SweepProducers(TimestampMs deadline, const StoredProducers& stored, StateFacts& facts);

  // Takes one entry of the state column family, for who reads that without Load.
  Status TakeFact(std::string_view key, std::string_view value);
  // Follows the last TakeFact, and sets the log end as Load does.
  void EndLoad(Offset end_of_batches, Offset ended_at);

 private:
  Status LoadFacts(const Family& state, const SegmentList::Facts& told,
                   std::string_view skipped_prefix = {});
  void AppendOfProducer(const records::BatchHeader& header, TimestampMs now, StateFacts& facts);
  Status StartAtFirstBatch(const Family& family, Replication replication);
  void EndTransaction(const records::BatchHeader& header, const records::TransactionMarker& marker,
                      TimestampMs now, StateFacts& facts);
  void AddEpochFacts(StateFacts& facts);
  void WriteProducersDown(std::size_t bytes_taken, StateFacts& facts);

  format::PartitionRef ref_;
  format::LogStart log_start_;
  std::optional<format::Tier> tier_;
  Offset next_offset_;
  Offset first_dirty_;
  ProducerCache producers_;
  TransactionIndex transactions_;
  LeaderEpochs epochs_;
  ArrivalTimes arrivals_;
  std::optional<format::Checkpoint> checkpoint_;  // as loaded
  std::optional<format::Cut> cut_;
  std::optional<Offset> hole_;
  bool lacks_start_ = false;
  std::int64_t lost_at_end_ = 0;
  std::optional<format::EarlierEpochs> earlier_epochs_;
  std::optional<Offset> settled_;  // the high watermark, if producers are to be remembered
  std::vector<Offset> remembered_;
  std::size_t bytes_since_ = 0;    // of the log, since the last time
  std::size_t bytes_between_ = 0;  // at least, until the next time
  bool has_store_ = false;         // from which cold producers can be fetched
  bool bound_ = false;
  Offset found_end_;
};

}  // namespace gneiss::engine
