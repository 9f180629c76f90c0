// SPDX-License-Identifier: Apache-2.0
#include "server/replica/verify/replica_check.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "engine/api/device_scan.h"
#include "engine/api/log_gaps.h"
#include "engine/api/verification.h"
#include "protocol/base/process_memory.h"
#include "protocol/error_codes.h"
#include "protocol/records/control_record.h"
#include "protocol/records/varint.h"
#include "protocol/replica_checks.h"

namespace gneiss::server {
namespace {

using engine::SeededHash;
using engine::StoredProducer;
using protocol::ErrorCode;
using protocol::ReplicaCheck;
using records::BatchHeader;
using records::RecordBatchView;

// Of one step, so that a storage thread is soon free for fetches again.
constexpr std::int64_t kStepBytes = 1 << 20;
constexpr std::size_t kStepRecords = 16384;
constexpr std::size_t kStepProducers = 512;
constexpr TimestampMs kCommitMsMax = 2000;
// Batches from before a join are served with such ids, for which the first replica has no state.
constexpr ProducerId kFirstRenamedProducer{std::int64_t{1} << 62};

std::string At(Offset offset) { return " at offset " + std::to_string(offset.value()); }
std::string StateOf(ProducerId id) { return "the state of producer " + std::to_string(id.value()); }

// Whether `state` is from before `batch`. A producer that has expired may return with any epoch.
bool Predates(const StoredProducer& state, const BatchHeader& batch) {
  const bool is_marker = batch.is_control() && batch.record_count > 0;
  const Offset open_since = state.transaction_start;
  if (is_marker && open_since != kNoOffset && open_since < batch.base_offset) return true;
  if (state.last_offset >= batch.last_offset()) return false;
  return state.epoch < batch.producer_epoch ||
         (!batch.is_control() && state.last_offset != kNoOffset);
}

class CheckStep {
 public:
  CheckStep(const engine::PartitionLog& log, const protocol::CheckReplicaRequest& request)
      : log_(log), request_(request), check_(static_cast<ReplicaCheck>(request.check)) {}

  protocol::CheckReplicaResponse Run() && {
    const engine::LogOffsets before = log_.offsets();
    ErrorCode error = Check(before);
    const engine::LogOffsets after = log_.offsets();
    if (reads_range() && after.local_start.value() > request_.from && is_valid()) {
      error = ErrorCode::kNone;
      response_ = {};
      response_.next = after.local_start.value();
    } else if (after.clean_end != before.clean_end || after.rewind_id != before.rewind_id) {
      error = ErrorCode::kOffsetNotAvailable;  // aborted transactions may have been forgotten
    }
    response_.error_code = ToWire(error);
    response_.local_start_offset = after.local_start.value();
    response_.last_stable_offset = after.last_stable.value();
    response_.high_watermark = after.high_watermark.value();
    response_.compacted_end = engine::CompactedEnd(log_).value();
    response_.cleaned_end = after.clean_end.value();
    return std::move(response_);
  }

 private:
  bool reads_range() const {
    return check_ == ReplicaCheck::kBatches || check_ == ReplicaCheck::kRecords;
  }
  bool is_valid() const {
    return request_.from >= 0 &&
           (reads_range() ? request_.from < request_.to
                          : check_ == ReplicaCheck::kOffsets || check_ == ReplicaCheck::kProducers);
  }
  void Contradict(std::string how) {
    if (response_.contradiction.empty()) response_.contradiction = std::move(how);
  }

  ErrorCode Check(const engine::LogOffsets& offsets) {
    if (!is_valid()) return ErrorCode::kInvalidRequest;
    if (request_.to > offsets.high_watermark.value()) return ErrorCode::kOffsetNotAvailable;
    Status status;
    if (check_ == ReplicaCheck::kProducers) status = CheckStoredProducers();
    if (reads_range() && request_.from >= offsets.local_start.value()) status = ReadRange();
    if (status) return ErrorCode::kNone;
    const Errc code = status.error().code;
    if (code != Errc::kCorrupt && code != Errc::kStorage) return ErrorCode::kReplicaNotAvailable;
    return response_.contradiction.empty() ? ErrorCode::kCorruptMessage : ErrorCode::kNone;
  }

  // A broker repairs unreadable batches by itself, but not unreadable state.
  template <class T>
  Result<T> NoteIfUnreadable(Result<T> read) {
    if (!read && read.error().code == Errc::kStorage)
      Contradict("its producer state is unreadable");
    return read;
  }

  Status ReadRange() {
    for (const auto& one : request_.open_transactions)
      open_[ProducerId(one.producer_id)] =
          Offset(std::clamp<std::int64_t>(one.first_offset, 0, request_.from));
    const engine::ReadLimits limits{.bytes_max = kStepBytes, .upper_bound = Offset(request_.to)};
    GNEISS_ASSIGN_OR_RETURN(const engine::ReadView view, log_.Read(Offset(request_.from), limits));
    response_.next = request_.to;
    for (const SharedBytes bytes : view.batches) {
      GNEISS_ASSIGN_OR_RETURN(const auto batch, RecordBatchView::Parse(bytes.view()));
      response_.next = batch.header().next_offset().value();
      response_.bytes_read += std::ssize(bytes.view());
      if (engine::IsGapBatch(batch.header())) continue;
      if (!batch.VerifyCrc()) {
        Contradict("the batch" + At(batch.header().base_offset) + " has a wrong CRC");
      } else if (check_ == ReplicaCheck::kBatches) {
        GNEISS_RETURN_IF_ERROR(AddBatch(batch));
      } else if (!batch.header().is_control() && !IsAbortedBatch(log_, view, batch.header())) {
        GNEISS_RETURN_IF_ERROR(ListRecords(batch));
      }
      if (hashed_bytes_ >= kStepBytes || response_.records.size() >= kStepRecords ||
          last_batches_.size() >= kStepProducers)
        break;
    }
    for (const auto& [id, first] : open_)
      response_.open_transactions.push_back({id.value(), first.value()});
    GNEISS_RETURN_IF_ERROR(
        engine::VerifyOnDevice(log_, Offset(request_.from), Offset(response_.next)));
    return CheckProducersOfBatches();
  }

  // The header has the CRC of the records.
  Status AddBatch(const RecordBatchView& batch) {
    const BatchHeader& header = batch.header();
    const std::string_view header_bytes = AsText(batch.bytes().first(records::kHeaderBytes));
    response_.digest =
        records::AddWrapping(response_.digest, SeededHash(request_.seed, header_bytes));
    if (!header.has_producer_id()) return {};
    if (header.producer_id < kFirstRenamedProducer) last_batches_[header.producer_id] = header;
    if (header.is_control()) return EndTransaction(batch);
    if (header.is_transactional() && header.record_count > 0)
      open_.try_emplace(header.producer_id, header.base_offset);
    return {};
  }

  Status EndTransaction(const RecordBatchView& batch) {
    const ProducerId id = batch.header().producer_id;
    const auto ended = open_.extract(id);
    GNEISS_ASSIGN_OR_RETURN(const auto marker, records::ReadMarker(batch));
    if (ended.empty() || !marker) return {};
    const Offset first = ended.mapped();
    const bool is_hidden = std::ranges::count(log_.AbortedTransactions(first, first + 1), id,
                                              &engine::AbortedTransaction::producer_id) > 0;
    if (is_hidden == (marker->type == records::ControlType::kAbort)) return {};
    Contradict(is_hidden ? "it hides the committed transaction" + At(first)
                         : "it serves the aborted transaction" + At(first));
    return {};
  }

  Status ListRecords(const RecordBatchView& batch) {
    records::IterateOptions options;
    options.decompressed_bytes_max =
        std::min(options.decompressed_bytes_max, ProcessMemory::Own().limit() / 8);
    GNEISS_ASSIGN_OR_RETURN(auto iterator, records::RecordIterator::Open(batch, options));
    while (true) {
      GNEISS_ASSIGN_OR_RETURN(const auto record, iterator.Next());
      if (!record) return {};
      const std::int64_t offset = record->offset.value();
      const std::string_view value = record->value.value_or("");
      const std::string_view headers = AsText(record->headers.bytes());
      hashed_bytes_ +=
          std::ssize(record->key.value_or("")) + std::ssize(value) + std::ssize(headers);
      if (!record->key || offset < request_.from) continue;
      if (offset >= request_.to || response_.records.size() == kStepRecords) {
        response_.next = offset;
        return {};
      }
      const std::int64_t key = SeededHash(request_.seed, *record->key);
      const std::int64_t hash = SeededHash(SeededHash(key ^ record->timestamp, value), headers);
      response_.records.push_back({offset, key, hash, !record->value});
    }
  }

  // The state may be newer than these batches, but never older.
  Status CheckProducersOfBatches() {
    const TimestampMs recent = engine::RecentProducersSince(log_);
    for (const auto& [id, batch] : last_batches_) {
      GNEISS_ASSIGN_OR_RETURN(const auto state, NoteIfUnreadable(FindStoredProducer(log_, id)));
      if (state && Predates(*state, batch))
        Contradict(StateOf(id) + " lacks the batch" + At(batch.base_offset));
      // A replica that has caught up has taken the batch's timestamp for the time of the write.
      if (batch.max_timestamp > recent && (!state || state->last_update > recent))
        response_.producers.push_back({id.value(), state.has_value()});
    }
    return {};
  }

  Status CheckStoredProducers() {
    response_.next = -1;
    GNEISS_ASSIGN_OR_RETURN(const auto page, NoteIfUnreadable(ReadStoredProducers(
                                                 log_, ProducerId(request_.from), kStepProducers)));
    for (const StoredProducer& producer : page.producers) {
      if (response_.bytes_read >= kStepBytes) {
        response_.next = producer.id.value();
        return {};
      }
      GNEISS_ASSIGN_OR_RETURN(const bool matches, MatchesLog(producer));
      if (!matches)
        Contradict(StateOf(producer.id) + " does not match the log" + At(producer.last_offset));
    }
    if (page.next) response_.next = page.next->value();
    return {};
  }

  // Also true if retention or compaction may have removed its last batch.
  Result<bool> MatchesLog(const StoredProducer& producer) {
    const Offset last = producer.last_offset;
    if (last < log_.offsets().local_start) return true;
    // The log end follows a commit a moment later, or after its fsync.
    if (last >= log_.offsets().log_end)
      return producer.last_update > Clock::System().WallMs() - kCommitMsMax;
    GNEISS_ASSIGN_OR_RETURN(const auto view,
                            log_.Read(last, {.bytes_max = 1, .upper_bound = last + 1}));
    if (view.batches.empty()) return true;
    response_.bytes_read += static_cast<std::int64_t>(view.bytes);
    GNEISS_ASSIGN_OR_RETURN(const auto batch, BatchHeader::Parse(view.batches.front().view()));
    return engine::IsGapBatch(batch) ||
           (batch.producer_id == producer.id && batch.producer_epoch == producer.epoch &&
            batch.last_offset() == last && batch.last_sequence() == producer.last_sequence);
  }

  const engine::PartitionLog& log_;
  const protocol::CheckReplicaRequest& request_;
  const ReplicaCheck check_;
  protocol::CheckReplicaResponse response_;
  std::map<ProducerId, Offset> open_;
  std::map<ProducerId, BatchHeader> last_batches_;
  std::int64_t hashed_bytes_ = 0;  // after decompression
};

}  // namespace

protocol::CheckReplicaResponse CheckReplica(const engine::PartitionLog& log,
                                            const protocol::CheckReplicaRequest& request) {
  return CheckStep(log, request).Run();
}

}  // namespace gneiss::server
