// SPDX-License-Identifier: Apache-2.0
#include "engine/cleaner/cleaning_judge.h"

#include <algorithm>
#include <limits>
#include <optional>

#include "engine/log/earlier_epochs.h"
#include "protocol/records/batch_builder.h"
#include "protocol/records/record_iterator.h"

namespace gneiss::engine {
namespace {

using records::BatchBuilder;
using records::BatchHeader;
using records::BatchOptions;
using records::RecordBatchView;
using records::RecordIterator;
using records::RecordView;
using Verdict = BatchCleaner::Verdict;

BatchOptions OptionsOf(const BatchHeader& header, std::optional<TimestampMs> delete_horizon) {
  const bool log_append_time = header.timestamp_type() == records::TimestampType::kLogAppendTime;
  return {.base_offset = header.base_offset,
          .leader_epoch = header.leader_epoch,
          .codec = header.codec(),
          .timestamp_type = header.timestamp_type(),
          .log_append_time = log_append_time ? header.max_timestamp : kNoTimestamp,
          .producer_id = header.producer_id,
          .producer_epoch = header.producer_epoch,
          .base_sequence = header.base_sequence,
          .is_transactional = header.is_transactional(),
          .is_control = header.is_control(),
          .delete_horizon = delete_horizon};
}

std::optional<TimestampMs> HorizonOf(const BatchHeader& header) {
  if (!header.has_delete_horizon()) return std::nullopt;
  return header.base_timestamp;
}

// The batch with those of its records that `kept` marks, and with its last offset.
Result<std::string> Rebuild(RecordIterator& records, std::optional<TimestampMs> delete_horizon,
                            const std::vector<bool>& kept) {
  BatchBuilder builder(OptionsOf(records.header(), delete_horizon));
  std::vector<records::HeaderView> headers;
  records.Rewind();
  for (const bool is_kept : kept) {
    GNEISS_ASSIGN_OR_RETURN(const auto record, records.Next());
    if (!is_kept) continue;
    headers.assign(record->headers.begin(), record->headers.end());
    builder.AddAt(record->offset, {.timestamp = record->timestamp,
                                   .key = record->key,
                                   .value = record->value,
                                   .headers = headers});
  }
  builder.SetLastOffset(records.header().last_offset());
  return builder.Build();
}

// What `stays` says of each record. A list of views would take ten times the size of small records.
template <class Stays>
Result<std::vector<bool>> Keep(RecordIterator& records, Stays stays) {
  std::vector<bool> kept;
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(const auto record, records.Next());
    if (!record) return kept;
    kept.push_back(stays(*record));
  }
}

}  // namespace

bool CleaningRules::IsAborted(const BatchHeader& batch) const {
  if (!batch.is_transactional()) return false;
  const auto of_producer =
      aborted.find(ServedProducerId(earlier, batch.producer_id, batch.base_offset));
  if (of_producer == aborted.end()) return false;
  // The first marker behind the batch ended its transaction, if that began before the batch.
  const auto& transactions = of_producer->second;
  const auto at = std::ranges::upper_bound(transactions, batch.base_offset, {},
                                           &std::pair<Offset, Offset>::second);
  return at != transactions.end() && at->first <= batch.base_offset;
}

bool CleaningRules::IsLastOfProducer(const BatchHeader& batch) const {
  const ProducerId id = ServedProducerId(earlier, batch.producer_id, batch.base_offset);
  const auto producer = producers.known.find(id);
  if (producer == producers.known.end())
    return producers.incomplete_from && id >= *producers.incomplete_from;
  const ProducerState::LastRecord& last = producer->second;
  if (last.data_offset != kNoOffset) return batch.last_offset() == last.data_offset;
  return batch.is_control() && batch.producer_epoch == last.epoch;
}

Verdict CleaningJudge::Judge(std::span<const std::byte> bytes, std::string* rewritten) const {
  const Result<Verdict> verdict = TryJudge(bytes, rewritten);
  if (verdict) return *verdict;
  unjudged_.fetch_add(1);
  return Verdict::kKeep;
}

Result<Verdict> CleaningJudge::TryJudge(std::span<const std::byte> bytes,
                                        std::string* rewritten) const {
  GNEISS_ASSIGN_OR_RETURN(const RecordBatchView batch, RecordBatchView::Parse(bytes));
  const BatchHeader& header = batch.header();
  if (header.last_offset() < piece_.from || header.base_offset >= piece_.to) return Verdict::kKeep;
  if (header.record_count == 0) return WithoutRecords(header, rewritten);
  if (!header.is_control() && rules_->IsAborted(header)) return WithoutRecords(header, rewritten);
  // What is built anew gets a CRC of its own, which must not bless damage.
  GNEISS_RETURN_IF_ERROR(batch.VerifyCrc());
  return header.is_control() ? JudgeMarker(batch, rewritten) : JudgeRecords(batch, rewritten);
}

Result<Verdict> CleaningJudge::JudgeMarker(const RecordBatchView& batch,
                                           std::string* rewritten) const {
  const BatchHeader& header = batch.header();
  if (!std::ranges::binary_search(piece_.spent_markers, header.last_offset())) {
    return Verdict::kKeep;
  }
  if (HorizonHasPassed(header)) return WithoutRecords(header, rewritten);
  if (header.has_delete_horizon()) return Verdict::kKeep;
  GNEISS_ASSIGN_OR_RETURN(auto records, RecordIterator::Open(batch));
  GNEISS_ASSIGN_OR_RETURN(const auto kept, Keep(records, [](const RecordView&) { return true; }));
  GNEISS_ASSIGN_OR_RETURN(*rewritten, Rebuild(records, NewHorizon(), kept));
  return Verdict::kRewrite;
}

Result<Verdict> CleaningJudge::JudgeRecords(const RecordBatchView& batch,
                                            std::string* rewritten) const {
  const BatchHeader& header = batch.header();
  const bool horizon_has_passed = HorizonHasPassed(header);
  bool has_tombstone = false;
  const auto stays = [&](const RecordView& record) {
    if (record.offset >= rules_->end) return true;
    if (!record.key) return false;
    if (!record.value && horizon_has_passed) return false;
    if (record.offset < rules_->keys.Find(*record.key).value_or(kNoOffset)) return false;
    has_tombstone = has_tombstone || !record.value;
    return true;
  };
  GNEISS_ASSIGN_OR_RETURN(auto records, RecordIterator::Open(batch));
  GNEISS_ASSIGN_OR_RETURN(const auto kept, Keep(records, stays));
  const auto count = std::count(kept.begin(), kept.end(), true);
  if (count == 0) return WithoutRecords(header, rewritten);
  const bool needs_horizon = has_tombstone && !header.has_delete_horizon();
  if (count == header.record_count && !needs_horizon) return Verdict::kKeep;
  const auto horizon = needs_horizon ? std::optional(NewHorizon()) : HorizonOf(header);
  GNEISS_ASSIGN_OR_RETURN(*rewritten, Rebuild(records, horizon, kept));
  return Verdict::kRewrite;
}

Verdict CleaningJudge::WithoutRecords(const BatchHeader& header, std::string* rewritten) const {
  const bool stays = header.last_offset() == rules_->last_batch ||
                     rules_->IsLastOfProducer(header) ||
                     std::ranges::binary_search(piece_.epoch_gaps, header.last_offset());
  if (!stays) return Verdict::kRemove;
  if (header.record_count == 0) return Verdict::kKeep;
  *rewritten = records::BuildEmptiedBatch(header);
  return Verdict::kRewrite;
}

bool CleaningJudge::HorizonHasPassed(const BatchHeader& header) const {
  if (rules_->keeps_tombstones || header.base_offset >= rules_->first_dirty) return false;
  return header.has_delete_horizon() &&
         header.base_timestamp <= rules_->now - rules_->unconfirmed_ms;
}

TimestampMs CleaningJudge::NewHorizon() const {
  const TimestampMs latest = std::numeric_limits<TimestampMs>::max() - rules_->now;
  return rules_->now + std::min(rules_->delete_retention_ms, latest);
}

}  // namespace gneiss::engine
