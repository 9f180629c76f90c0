// SPDX-License-Identifier: Apache-2.0
#include "engine/log/state_rebuild.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "engine/api/log_gaps.h"
#include "engine/base/rocks_status.h"
#include "engine/database/batch_cursor.h"
#include "engine/log/earlier_epochs.h"
#include "engine/state/stored_producers.h"
#include "engine/state/write_facts.h"

namespace gneiss::engine {
namespace {

// Whether the salvaged state of a producer is current. It may then know more than the log does.
bool IsSalvagedCurrent(const format::ProducerFact& salvaged,
                       const std::optional<format::ProducerFact>& rebuilt, Offset log_start) {
  if (salvaged.batches.empty() || salvaged.txn_first_offset != kNoOffset) return false;
  if (!rebuilt) return salvaged.batches.front().last_offset < log_start;
  return rebuilt->epoch == salvaged.epoch && rebuilt->txn_first_offset == kNoOffset &&
         rebuilt->coordinator_epoch <= salvaged.coordinator_epoch && !rebuilt->batches.empty() &&
         rebuilt->batches.front().last_offset == salvaged.batches.front().last_offset;
}

class StateRebuild {
 public:
  StateRebuild(const Family& state, std::shared_ptr<const Family> family,
               const format::PartitionRef& ref, const PartitionState& salvaged,
               const format::DamageNote& note)
      : state_(state),
        family_(std::move(family)),
        ref_(ref),
        salvaged_(salvaged),
        note_(note),
        before_(state.db().NewIterator(rocksdb::ReadOptions(), state.handle())),
        rebuilt_(ref) {}

  Result<RebuildFindings> Run(TimestampMs now) {
    GNEISS_RETURN_IF_ERROR(EraseDerived());
    GNEISS_RETURN_IF_ERROR(Replay(now));
    GNEISS_RETURN_IF_ERROR(RestoreProducers());
    GNEISS_RETURN_IF_ERROR(Write());
    return findings_;
  }

 private:
  Status EraseDerived() {
    using enum format::FactKind;
    const std::string prefix = format::PartitionPrefix(ref_);
    for (before_->Seek(prefix); before_->Valid() && before_->key().starts_with(prefix);
         before_->Next()) {
      const std::string key = before_->key().ToString();
      GNEISS_ASSIGN_OR_RETURN(const format::FactKey fact, format::DecodeFactKey(key));
      if (fact.kind == kLeaderEpoch) {
        GNEISS_ASSIGN_OR_RETURN(const auto epoch,
                                format::DecodeEpochStart(fact.rest, ToText(before_->value())));
        const bool is_only_tiered = salvaged_.tier() && epoch.start_offset < salvaged_.log_start();
        if (is_only_tiered) {
          GNEISS_RETURN_IF_ERROR(rebuilt_.TakeFact(key, ToText(before_->value())));
          continue;
        }
      } else if (fact.kind != kProducer && fact.kind != kAbortedTransaction &&
                 fact.kind != kProducersAt) {
        continue;
      }
      GNEISS_RETURN_IF_ERROR(Add({{key, std::nullopt}}));
    }
    GNEISS_RETURN_IF_ERROR(FromRocks(before_->status(), "read the salvaged state"));
    return Write();
  }

  Status Replay(TimestampMs now) {
    const auto earlier = salvaged_.earlier_epochs().value_or(format::EarlierEpochs());
    const auto cursor = BatchCursor::Open(family_, ReadTier::kAll, Pinning::kPass);
    GNEISS_RETURN_IF_ERROR(cursor->Seek(salvaged_.log_start()));
    while (cursor->valid()) {
      GNEISS_ASSIGN_OR_RETURN(const auto batch, records::RecordBatchView::Parse(cursor->bytes()));
      GNEISS_ASSIGN_OR_RETURN(const auto marker, records::ReadMarker(batch));
      records::BatchHeader header = batch.header();
      if (header.base_offset < earlier.end) header.leader_epoch = LeaderEpoch(0);
      header.producer_id = ServedProducerId(earlier, header.producer_id, header.base_offset);
      Check(header);
      GNEISS_RETURN_IF_ERROR(Take(header, marker, now));
      GNEISS_RETURN_IF_ERROR(cursor->Next());
    }
    return Write();
  }

  void Check(const records::BatchHeader& header) {
    const Offset next = rebuilt_.next_offset(), base = header.base_offset;
    const Offset dense = std::max({next, salvaged_.log_start(), salvaged_.first_dirty()});
    if (base > dense && !findings_.gap) findings_.gap = {dense, base};
    if (IsGapBatch(header)) return;
    if (base < next || header.leader_epoch < rebuilt_.epochs().latest())
      findings_.mixed_from = salvaged_.log_start();
    // The WAL record that began an epoch is lost, and a truncation may have been next to it.
    const auto& wal = note_.from_damaged_wal;
    if (wal && base >= wal->begin && base < wal->end && !findings_.mixed_from &&
        salvaged_.epochs().At(header.last_offset()) != header.leader_epoch)
      findings_.mixed_from = wal->begin;
  }

  Status Take(const records::BatchHeader& header,
              const std::optional<records::TransactionMarker>& marker, TimestampMs now) {
    ProducerCache& producers = rebuilt_.producers();
    if (header.has_producer_id() && producers.MayBeCold(header.producer_id))
      GNEISS_RETURN_IF_ERROR(producers.Fetch(header.producer_id, {state_, family_.get(), ref_}));
    if (rebuilt_.epochs().latest() == kNoLeaderEpoch) {
      // Compaction may have removed the batches before this one.
      const Offset start = std::min(salvaged_.log_start(), header.base_offset);
      const format::StateFact epoch{format::LeaderEpochKey(ref_, header.leader_epoch),
                                    format::EncodeEpochStart(start)};
      if (header.leader_epoch > kNoLeaderEpoch) {
        GNEISS_RETURN_IF_ERROR(rebuilt_.TakeFact(epoch.key, *epoch.value));
        GNEISS_RETURN_IF_ERROR(Add({epoch}));
      }
    }
    StateFacts facts = rebuilt_.Take(header, marker, now);
    rebuilt_.transactions().LastStable(header.next_offset());  // forgets those that have ended
    return Add(std::move(facts));
  }

  Status RestoreProducers() {
    const StoredProducers stored(state_, family_.get(), ref_);
    const std::string prefix = StoredProducers::KeyPrefix(ref_);
    for (before_->Seek(prefix); before_->Valid() && before_->key().starts_with(prefix);
         before_->Next()) {
      const std::string key = before_->key().ToString(), value = before_->value().ToString();
      GNEISS_ASSIGN_OR_RETURN(const ProducerId id,
                              format::DecodeProducerKey(key.substr(prefix.size())));
      GNEISS_ASSIGN_OR_RETURN(const auto salvaged, format::DecodeProducer(value));
      GNEISS_ASSIGN_OR_RETURN(const auto rebuilt, stored.Find(id));
      if (IsSalvagedCurrent(salvaged, rebuilt, salvaged_.log_start()))
        GNEISS_RETURN_IF_ERROR(Add({{key, value}}));
    }
    return FromRocks(before_->status(), "read the salvaged producers");
  }

  Status Add(StateFacts facts) {
    constexpr std::size_t kPendingMax = 1000;
    for (auto& [key, value] : facts) pending_.insert_or_assign(std::move(key), std::move(value));
    return pending_.size() < kPendingMax ? Status() : Write();
  }

  Status Write() {
    StateFacts facts;
    for (auto& [key, value] : std::exchange(pending_, {})) facts.push_back({key, std::move(value)});
    rebuilt_.producers().NoteWritten(rebuilt_.next_offset(), rebuilt_.next_offset());
    return WriteFacts(state_, facts);
  }

  const Family& state_;
  const std::shared_ptr<const Family> family_;
  const format::PartitionRef ref_;
  const PartitionState& salvaged_;
  const format::DamageNote& note_;
  const std::unique_ptr<rocksdb::Iterator> before_;  // does not see the writes of this class
  PartitionState rebuilt_;
  std::map<std::string, std::optional<std::string>> pending_;
  RebuildFindings findings_;
};

}  // namespace

Result<RebuildFindings> RebuildPartitionState(const Family& state,
                                              const std::shared_ptr<const Family>& family,
                                              const format::PartitionRef& ref,
                                              const PartitionState& salvaged,
                                              const format::DamageNote& note, TimestampMs now) {
  return StateRebuild(state, family, ref, salvaged, note).Run(now);
}

}  // namespace gneiss::engine
