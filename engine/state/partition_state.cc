// SPDX-License-Identifier: Apache-2.0
#include "engine/state/partition_state.h"

#include <glog/logging.h>

#include <algorithm>
#include <limits>
#include <memory>
#include <string>
#include <utility>

#include "engine/base/rocks_status.h"
#include "engine/database/batch_cursor.h"
#include "engine/database/partition_reader.h"
#include "protocol/base/big_endian.h"
#include "protocol/records/control_record.h"

namespace gneiss::engine {
namespace {

using format::FactKind;
using format::StateFact;

// How much of a log a cut reads to find out what its producers were. What is written down for that
// is kept to a small part of the log.
constexpr std::size_t kRememberBytes = std::size_t{8} << 20;
constexpr std::size_t kRememberShare = 50;
// As long as nobody replicates the log the watermark stands, and none becomes superfluous.
constexpr std::size_t kRememberedMax = 16;

StateFact Put(std::string key, std::string value) { return {std::move(key), std::move(value)}; }
StateFact Erase(std::string key) { return {std::move(key), std::nullopt}; }

// The offset behind the last batch; 0 without any. No block is read if the end is where a clean
// shutdown left it. A block is a whole batch, and often 1 MB; reading one of each of a hundred
// partitions took half of a start and kept 100 MB resident.
Result<Offset> EndOfFamily(const Family& family,
                           const std::optional<format::Checkpoint>& checkpoint) {
  if (const auto segments = family.segments().segments()) return segments->back()->end();
  if (checkpoint && !family.file_system().HasUnreadableTables()) {
    const Result<Offset> end = EndWithoutReading(family);
    if (end && *end == checkpoint->log_end) return end;
  }
  return EndInRocks(family);
}

Result<bool> IsBound(const Family& state, const Family& family) {
  std::string value;
  const rocksdb::Status status = state.db().Get(rocksdb::ReadOptions(), state.handle(),
                                                format::BindingKey(family.name()), &value);
  if (status.IsNotFound()) return false;
  GNEISS_RETURN_IF_ERROR(FromRocks(status, "read the binding of " + family.name()));
  GNEISS_ASSIGN_OR_RETURN(const format::Binding binding, format::DecodeBinding(value));
  return binding.family_id == family.id();
}

}  // namespace

StateFacts PartitionState::Append(records::BatchHeader& header,
                                  const std::optional<records::TransactionMarker>& marker,
                                  TimestampMs now) {
  header.base_offset = next_offset_;
  header.leader_epoch = epochs_.latest();
  return Take(header, marker, now);
}

StateFacts PartitionState::Take(const records::BatchHeader& header,
                                const std::optional<records::TransactionMarker>& marker,
                                TimestampMs now) {
  StateFacts facts;
  if (settled_) WriteProducersDown(header.size_in_bytes(), facts);
  epochs_.Begin(header.leader_epoch, header.base_offset);
  next_offset_ = header.next_offset();
  AddEpochFacts(facts);
  if (marker) {
    EndTransaction(header, *marker, now, facts);
  } else if (header.has_producer_id() && !header.is_control()) {
    AppendOfProducer(header, now, facts);
  } else if (header.has_producer_id()) {
    facts.push_back(Put(format::ProducerKey(ref_, header.producer_id),
                        format::EncodeProducer(producers_.TakeEmptiedMarker(header, now))));
  }
  return facts;
}

void PartitionState::AppendOfProducer(const records::BatchHeader& header, TimestampMs now,
                                      StateFacts& facts) {
  const ProducerId id = header.producer_id;
  const ProducerState::Entry& entry = producers_.Append(header, now);
  if (entry.txn_first_offset == header.base_offset) transactions_.Open(header.base_offset);
  facts.push_back(Put(format::ProducerKey(ref_, id), format::EncodeProducer(entry)));
}

void PartitionState::EndTransaction(const records::BatchHeader& header,
                                    const records::TransactionMarker& marker, TimestampMs now,
                                    StateFacts& facts) {
  const ProducerId id = header.producer_id;
  const ProducerState::Entry* const before = producers_.Find(id);
  const Offset first_offset = before == nullptr ? kNoOffset : before->txn_first_offset;
  if (first_offset != kNoOffset && marker.type == records::ControlType::kAbort) {
    const format::AbortedTxn aborted = transactions_.Abort(id, first_offset, header.base_offset);
    facts.push_back(Put(format::AbortedTxnKey(ref_, aborted.last_offset, id),
                        format::EncodeAbortedTxn(aborted)));
  } else if (first_offset != kNoOffset) {
    transactions_.Commit(first_offset, header.base_offset);
  }
  const auto& entry = producers_.EndTransaction(header, marker.coordinator_epoch, now);
  facts.push_back(Put(format::ProducerKey(ref_, id), format::EncodeProducer(entry)));
}

StateFacts PartitionState::AdvanceLogStart(const format::LogStart& to) {
  StateFacts facts;
  log_start_ = to;
  facts.push_back(Put(format::LogStartKey(ref_), format::EncodeLogStart(to)));
  epochs_.TruncateBelow(visible_start().offset);
  AddEpochFacts(facts);
  for (const format::AbortedTxn& txn : transactions_.TruncateBelow(to.offset)) {
    facts.push_back(Erase(format::AbortedTxnKey(ref_, txn.last_offset, txn.producer_id)));
  }
  return facts;
}

StateFacts PartitionState::SetTier(const std::optional<format::Tier>& tier) {
  StateFacts facts{{format::TierKey(ref_), tier.transform(format::EncodeTier)}};
  tier_ = tier;
  epochs_.TruncateBelow(visible_start().offset);
  AddEpochFacts(facts);
  return facts;
}

StateFacts PartitionState::RecordClean(Offset first_dirty,
                                       const std::vector<format::AbortedTxn>& spent) {
  StateFacts facts;
  first_dirty_ = first_dirty;
  facts.push_back(Put(format::FirstDirtyKey(ref_), format::EncodeFirstDirty(first_dirty)));
  transactions_.Forget(spent);
  for (const format::AbortedTxn& txn : spent) {
    facts.push_back(Erase(format::AbortedTxnKey(ref_, txn.last_offset, txn.producer_id)));
  }
  return facts;
}

Offset PartitionState::known_high_watermark() const {
  return checkpoint_ ? std::min(checkpoint_->high_watermark, found_end_) : Offset(0);
}

void PartitionState::ForgetIdleProducers(TimestampMs deadline, StateFacts& facts) {
  for (const ProducerId id : producers_.Expire(deadline, next_offset_)) {
    facts.push_back(Erase(format::ProducerKey(ref_, id)));
  }
}

void PartitionState::SweepProducers(TimestampMs deadline, const StoredProducers& stored,
                                    StateFacts& facts) {
  for (const ProducerId id : producers_.Sweep(deadline, next_offset_, stored)) {
    facts.push_back(Erase(format::ProducerKey(ref_, id)));
  }
}

// As they are before the batch that is being taken.
void PartitionState::WriteProducersDown(std::size_t bytes_taken, StateFacts& facts) {
  bytes_since_ += bytes_taken;
  if (bytes_since_ < bytes_between_) return;
  const auto forget = [&](std::size_t index) {
    facts.push_back(Erase(format::ProducersAtKey(ref_, remembered_[index])));
    remembered_.erase(remembered_.begin() + static_cast<std::ptrdiff_t>(index));
  };
  while (remembered_.size() > 1 && remembered_[1] <= *settled_) forget(0);
  if (remembered_.size() == kRememberedMax) forget(1);  // short cuts are the usual ones
  const auto& entries = producers_.entries();
  format::Producers cached(entries.begin(), entries.end());
  if (producers_.has_cold()) {
    cached.emplace_back(kColdProducers, format::ProducerFact()).second.last_update =
        producers_.cold_id_max().value();
  }
  std::string value = format::EncodeProducers(cached);
  bytes_between_ = std::max(kRememberBytes, kRememberShare * value.size());
  bytes_since_ = 0;
  facts.push_back(Put(format::ProducersAtKey(ref_, next_offset_), std::move(value)));
  if (remembered_.empty() || remembered_.back() < next_offset_) remembered_.push_back(next_offset_);
}

format::StateFact PartitionState::ArrivalsFact() {
  arrivals_.ForgetBelow(visible_start().offset);
  return format::ArrivalsFact(ref_, arrivals_.runs());
}

StateFacts PartitionState::CutAt(Offset end, const ProducersThen& producers) const {
  StateFacts facts;
  for (const auto& [id, fact] : producers) {
    const std::string key = format::ProducerKey(ref_, id);
    facts.push_back(fact ? Put(key, format::EncodeProducer(*fact)) : Erase(key));
  }
  for (const Offset at : remembered_) {
    if (at > end) facts.push_back(Erase(format::ProducersAtKey(ref_, at)));
  }
  LeaderEpochs epochs = epochs_;
  epochs.TruncateFrom(end);
  for (const LeaderEpoch epoch : epochs.TakeChanges().erase) {
    facts.push_back(Erase(format::LeaderEpochKey(ref_, epoch)));
  }
  constexpr Offset kEndless(std::numeric_limits<std::int64_t>::max());
  for (const format::AbortedTxn& txn : transactions_.AbortedIn(end, kEndless)) {
    facts.push_back(Erase(format::AbortedTxnKey(ref_, txn.last_offset, txn.producer_id)));
  }
  ArrivalTimes arrivals = arrivals_;
  arrivals.TruncateFrom(end);
  facts.push_back(format::ArrivalsFact(ref_, arrivals.runs()));
  if (hole_ && end <= *hole()) facts.push_back(Erase(format::HoleKey(ref_)));
  if (tier_ && end <= tier_->log_start.offset) {
    facts.push_back(Erase(format::TierKey(ref_)));
  } else if (tier_ && end < tier_->end) {
    facts.push_back(
        Put(format::TierKey(ref_), format::EncodeTier({tier_->log_start, end, tier_->epoch})));
  }
  if (first_dirty_ > end) {
    facts.push_back(Put(format::FirstDirtyKey(ref_), format::EncodeFirstDirty(end)));
  }
  if (earlier_epochs_ && earlier_epochs_->end > end) {
    facts.push_back(Put(format::EarlierEpochsKey(ref_, earlier_epochs_->producers_from),
                        format::EncodeEarlierEpochs({.end = end, .last = earlier_epochs_->last})));
  }
  if (checkpoint_ && checkpoint_->log_end > end) {
    const format::Checkpoint lowered{.log_end = end,
                                     .high_watermark = std::min(checkpoint_->high_watermark, end)};
    facts.push_back(Put(format::CheckpointKey(ref_), format::EncodeCheckpoint(lowered)));
  }
  return facts;
}

// Further ones may lie behind one that has expired.
std::optional<Offset> PartitionState::hole() const {
  return hole_.transform([this](Offset first_lost) { return std::max(first_lost, log_start()); });
}

StateFacts PartitionState::ForgetHole() {
  hole_.reset();
  return {Erase(format::HoleKey(ref_))};
}

format::Cut PartitionState::NextCut(Offset end, format::LeftInFiles left) const {
  format::Cut cut{.end = end, .ended_at = next_offset_, .left = std::max(left, left_in_files())};
  if (cut_) cut.ended_at = std::max(cut.ended_at, cut_->ended_at);
  if (has_cut_files()) cut.end = std::min(end, cut_->end);
  return cut;
}

Result<format::Producers> PartitionState::ProducersAt(const Family& state,
                                                      const format::PartitionRef& ref, Offset end) {
  std::string value;
  const rocksdb::Status status = state.db().Get(rocksdb::ReadOptions(), state.handle(),
                                                format::ProducersAtKey(ref, end), &value);
  GNEISS_RETURN_IF_ERROR(FromRocks(status, "read earlier producer state"));
  return format::DecodeProducers(value);
}

void PartitionState::AddEpochFacts(StateFacts& facts) {
  const LeaderEpochs::Changes changes = epochs_.TakeChanges();
  for (const LeaderEpoch epoch : changes.erase) {
    facts.push_back(Erase(format::LeaderEpochKey(ref_, epoch)));
  }
  for (const format::EpochStart& start : changes.put) {
    facts.push_back(Put(format::LeaderEpochKey(ref_, start.epoch),
                        format::EncodeEpochStart(start.start_offset)));
  }
}

Status PartitionState::StartAtFirstBatch(const Family& family, Replication replication) {
  const auto segments = family.segments().segments();  // before the iterator: see SegmentList
  const std::unique_ptr<rocksdb::Iterator> it(
      family.db().NewIterator(rocksdb::ReadOptions(), family.handle()));
  const format::BatchKey key = format::EncodeBatchKey(log_start());
  it->Seek({key.data(), key.size()});
  if (it->status().IsCorruption()) return {};  // there is something: readers will find out
  GNEISS_RETURN_IF_ERROR(FromRocks(it->status(), "find the start of " + family.name()));
  Offset first;
  if (it->Valid() && it->value().size() >= sizeof(std::int64_t)) {
    first =
        Offset(LoadBigEndian<std::int64_t>(reinterpret_cast<const std::byte*>(it->value().data())));
  } else if (segments != nullptr) {
    first = segments->front()->begin();
  } else {
    return {};
  }
  // The topic may be compacted no more: its log start stays where it was all the same.
  if (first <= std::max(log_start(), first_dirty())) return {};
  LOG(ERROR) << "records are missing at the start family=" << family.name()
             << " log_start=" << log_start() << " first_batch=" << first;
  lacks_start_ = replication == Replication::kReplicated;
  if (!lacks_start_) AdvanceLogStart({.offset = first, .reason = LogStartReason::kMissing});
  return {};
}

Result<PartitionState> PartitionState::Load(const Family& state, const Family* family,
                                            const format::PartitionRef& ref, Gaps gaps,
                                            Offset ended_at, Replication replication,
                                            ProducerCache* replayed) {
  PartitionState loaded(ref);
  GNEISS_RETURN_IF_ERROR(
      loaded.LoadFacts(state, family != nullptr ? family->segments().facts() : SegmentList::Facts(),
                       replayed != nullptr ? StoredProducers::KeyPrefix(ref) : ""));
  if (replayed != nullptr) {
    loaded.producers_ = std::move(*replayed);
    for (const auto& [id, entry] : loaded.producers_.entries()) {
      if (entry.txn_first_offset != kNoOffset) loaded.transactions_.Open(entry.txn_first_offset);
    }
  }
  Offset end{0};
  if (family != nullptr) {
    GNEISS_ASSIGN_OR_RETURN(loaded.bound_, IsBound(state, *family));
    GNEISS_ASSIGN_OR_RETURN(
        end, EndOfFamily(*family, loaded.has_cut_files() ? std::nullopt : loaded.checkpoint_));
    // What a clean shutdown has left needs no look at a block of each partition.
    const bool as_left = loaded.checkpoint_ && loaded.checkpoint_->log_end == end;
    const bool comes_back = loaded.hole_ && replication == Replication::kReplicated;
    if (gaps == Gaps::kLost && !as_left && !comes_back) {
      GNEISS_RETURN_IF_ERROR(loaded.StartAtFirstBatch(*family, replication));
    }
  }
  loaded.EndLoad(end, ended_at);
  LOG_IF(ERROR, loaded.lost_at_end_ > 0)
      << "records are lost family=" << (family != nullptr ? family->name() : "none")
      << " topic_id=" << ref.topic_id << " partition=" << ref.partition
      << " first_lost=" << loaded.found_end_ << " ended_at=" << loaded.next_offset_
      << " records_min=" << loaded.lost_at_end_;
  return loaded;
}

void PartitionState::EndLoad(Offset end_of_batches, Offset ended_at) {
  found_end_ = std::max(end_of_batches, log_start());
  if (cut_ && ended_at <= cut_->ended_at) ended_at = Offset(0);
  if (checkpoint_) ended_at = std::max(ended_at, checkpoint_->log_end);
  if (tier_) ended_at = std::max(ended_at, tier_->end);
  next_offset_ = std::max(found_end_, ended_at);
  lost_at_end_ = next_offset_ - found_end_;
}

Status PartitionState::FactsSince(const Family& state, const std::shared_ptr<const Family>& family,
                                  const format::PartitionRef& ref, Offset from, TimestampMs now,
                                  const std::function<void(Offset, StateFacts)>& tell,
                                  Replication replication, ProducerCache* producers_after) {
  PartitionState replayed(ref);
  GNEISS_RETURN_IF_ERROR(replayed.LoadFacts(state, family->segments().facts()));
  replayed.next_offset_ = from;
  if (replication == Replication::kReplicated) replayed.RememberProducers(Offset(0));
  const auto cursor = BatchCursor::Open(family, ReadTier::kAll, Pinning::kPass);
  GNEISS_RETURN_IF_ERROR(cursor->Seek(from));
  while (cursor->valid()) {
    GNEISS_ASSIGN_OR_RETURN(const auto batch, records::RecordBatchView::Parse(cursor->bytes()));
    GNEISS_ASSIGN_OR_RETURN(const auto marker, records::ReadMarker(batch));
    ProducerCache& producers = replayed.producers_;
    if (family->segments().segmented())
      producers.NoteWritten(replayed.next_offset_, replayed.next_offset_);
    if (batch.header().has_producer_id() && producers.MayBeCold(batch.header().producer_id)) {
      GNEISS_RETURN_IF_ERROR(
          producers.Fetch(batch.header().producer_id, {state, family.get(), ref}));
    }
    // A new log start or tiered end stores the current epoch, ahead of those in segments.
    if (batch.header().next_offset() > replayed.visible_start().offset)
      replayed.epochs_.Insert(batch.header().leader_epoch, batch.header().base_offset);
    tell(batch.header().base_offset, replayed.Take(batch.header(), marker, now));
    GNEISS_RETURN_IF_ERROR(cursor->Next());
  }
  if (producers_after != nullptr) *producers_after = std::move(replayed.producers_);
  return {};
}

// `told`: by batches in segments, and newer than what the state family has.
Status PartitionState::LoadFacts(const Family& state, const SegmentList::Facts& told,
                                 std::string_view skipped_prefix) {
  has_store_ = true;
  const std::string prefix = format::PartitionPrefix(ref_);
  const std::unique_ptr<rocksdb::Iterator> it(
      state.db().NewIterator(rocksdb::ReadOptions(), state.handle()));
  const auto is_skipped = [&](std::string_view key) {
    return !skipped_prefix.empty() && key.starts_with(skipped_prefix);
  };
  auto newer = told.begin();
  const auto take_newer = [&](std::string_view below) -> Status {
    for (; newer != told.end() && (below.empty() || newer->first < below); ++newer) {
      if (!newer->second || is_skipped(newer->first)) continue;
      GNEISS_RETURN_IF_ERROR(TakeFact(newer->first, *newer->second));
    }
    return {};
  };
  for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix);) {
    const std::string_view key = ToText(it->key());
    if (is_skipped(key)) {
      it->Seek(format::PrefixEnd(std::string(skipped_prefix)));
      continue;
    }
    GNEISS_RETURN_IF_ERROR(take_newer(key));
    if (newer == told.end() || newer->first != key)
      GNEISS_RETURN_IF_ERROR(TakeFact(key, ToText(it->value())));
    it->Next();
  }
  GNEISS_RETURN_IF_ERROR(FromRocks(it->status(), "read partition state"));
  return take_newer({});
}

Status PartitionState::TakeFact(std::string_view key_text, std::string_view value) {
  GNEISS_ASSIGN_OR_RETURN(const format::FactKey key, format::DecodeFactKey(key_text));
  switch (key.kind) {
    case FactKind::kLogStart: {
      GNEISS_ASSIGN_OR_RETURN(log_start_, format::DecodeLogStart(value));
      return {};
    }
    case FactKind::kCheckpoint: {
      GNEISS_ASSIGN_OR_RETURN(checkpoint_, format::DecodeCheckpoint(value));
      return {};
    }
    case FactKind::kLeaderEpoch: {
      GNEISS_ASSIGN_OR_RETURN(const auto start, format::DecodeEpochStart(key.rest, value));
      epochs_.Restore(start);
      return {};
    }
    case FactKind::kProducer: {
      GNEISS_ASSIGN_OR_RETURN(const ProducerId id, format::DecodeProducerKey(key.rest));
      GNEISS_ASSIGN_OR_RETURN(format::ProducerFact fact, format::DecodeProducer(value));
      if (fact.txn_first_offset != kNoOffset) transactions_.Open(fact.txn_first_offset);
      has_store_ ? producers_.Offer(id, std::move(fact)) : producers_.Restore(id, std::move(fact));
      return {};
    }
    case FactKind::kAbortedTransaction: {
      GNEISS_ASSIGN_OR_RETURN(const auto txn, format::DecodeAbortedTxn(key.rest, value));
      transactions_.RestoreAborted(txn);
      return {};
    }
    case FactKind::kFirstDirty: {
      GNEISS_ASSIGN_OR_RETURN(first_dirty_, format::DecodeFirstDirty(value));
      return {};
    }
    case FactKind::kCut: {
      GNEISS_ASSIGN_OR_RETURN(cut_, format::DecodeCut(value));
      return {};
    }
    case FactKind::kProducersAt: {
      GNEISS_ASSIGN_OR_RETURN(const Offset at, format::DecodeProducersAtKey(key.rest));
      remembered_.push_back(at);
      return {};
    }
    case FactKind::kEarlierEpochs: {
      GNEISS_ASSIGN_OR_RETURN(auto earlier, format::DecodeEarlierEpochs(value));
      GNEISS_ASSIGN_OR_RETURN(earlier.producers_from, format::DecodeEarlierEpochsKey(key.rest));
      // After a truncation 0.2.0 writes the lower end under the key without a producer id.
      if (earlier_epochs_) earlier.end = std::min(earlier.end, earlier_epochs_->end);
      earlier_epochs_ = earlier;
      return {};
    }
    case FactKind::kTier: {
      GNEISS_ASSIGN_OR_RETURN(tier_, format::DecodeTier(value));
      return {};
    }
    case FactKind::kHole: {
      GNEISS_ASSIGN_OR_RETURN(hole_, format::DecodeHole(value));
      return {};
    }
    case FactKind::kArrivals: {
      GNEISS_ASSIGN_OR_RETURN(auto runs, format::DecodeArrivals(value));
      arrivals_ = ArrivalTimes(std::move(runs));
      return {};
    }
    case FactKind::kEvents:
    case FactKind::kSegmented:  // SegmentRecovery has acted on it
      return {};
  }
  return Fail(Errc::kUnsupportedVersion,
              "state entry kind " + std::to_string(static_cast<int>(key.kind)));
}

}  // namespace gneiss::engine
