// SPDX-License-Identifier: Apache-2.0
#include "server/set_aside/restored_batches.h"
#include <algorithm>
#include <map>
#include <optional>
#include <vector>
#include "protocol/records/control_record.h"
#include "protocol/records/record_iterator.h"

namespace gneiss::server {
namespace {

// Small batches are joined up to this size.
constexpr std::size_t kRestoredBatchBytes = std::size_t{256} << 10;

// How the transactions of an entry ended, from its markers.
class EntryTransactions {
 public:
  Status Add(const records::RecordBatchView& batch) {
    const records::BatchHeader& header = batch.header();
    if (!header.is_transactional()) return {};
    const Offset first = open_.try_emplace(header.producer_id, header.base_offset).first->second;
    if (!header.is_control()) return {};
    open_.erase(header.producer_id);
    GNEISS_ASSIGN_OR_RETURN(const auto marker, records::ReadMarker(batch));
    if (marker && marker->type == records::ControlType::kAbort)
      aborted_[{header.producer_id, header.base_offset}] = first;
    return {};
  }

  bool IsAborted(const records::BatchHeader& batch) const {
    const auto next = aborted_.lower_bound({batch.producer_id, batch.base_offset});
    return next != aborted_.end() && next->first.first == batch.producer_id &&
           next->second <= batch.base_offset;
  }

  bool HasOpenBefore(Offset end) const {
    return std::ranges::any_of(open_, [end](const auto& open) { return open.second < end; });
  }

  bool IsUndecided(const records::BatchHeader& batch) const {
    const auto found = open_.find(batch.producer_id);
    return found != open_.end() && found->second <= batch.base_offset;
  }

 private:
  std::map<ProducerId, Offset> open_;                        // with their first offset
  std::map<std::pair<ProducerId, Offset>, Offset> aborted_;  // by marker, likewise
};

class Rebatcher {
 public:
  explicit Rebatcher(const RestoreSink& sink) : sink_(sink) {}

  // Returns how many records from `begin` on the batch has.
  Result<std::int64_t> Add(const records::RecordBatchView& batch, Offset begin) {
    GNEISS_ASSIGN_OR_RETURN(auto records, records::RecordIterator::Open(batch));
    for (std::int64_t count = 0;;) {
      GNEISS_ASSIGN_OR_RETURN(const auto record, records.Next());
      if (!record) return count;
      if (record->offset < begin) continue;
      GNEISS_RETURN_IF_ERROR(Add(*record, batch.header().codec()));
      ++count;
    }
  }

  Status Flush() {
    if (!builder_) return {};
    const std::int32_t count = builder_->record_count();
    GNEISS_ASSIGN_OR_RETURN(std::string batch, std::exchange(builder_, std::nullopt)->Build());
    return sink_.write(std::move(batch), count);
  }

 private:
  Status Add(const records::RecordView& record, records::Codec codec) {
    const std::size_t bytes = record.key.value_or("").size() + record.value.value_or("").size() +
                              record.headers.bytes().size();
    // Half of the limit leaves room for framing, and for a codec that enlarges the records.
    const std::size_t joined_max = std::min(kRestoredBatchBytes, sink_.batch_bytes_max / 2);
    if (builder_ && builder_->size_in_bytes() + bytes > joined_max) GNEISS_RETURN_IF_ERROR(Flush());
    if (!builder_) {
      records::BatchOptions options = sink_.options();
      options.codec = codec;
      builder_.emplace(options);
    }
    const std::vector<records::HeaderView> headers(record.headers.begin(), record.headers.end());
    builder_->Add(records::NewRecord{record.timestamp, record.key, record.value, headers});
    return {};
  }

  const RestoreSink& sink_;
  std::optional<records::BatchBuilder> builder_;
};

}  // namespace

Result<RestoredCounts> RestoreBatches(const engine::SetAsideEntry& entry,
                                      std::span<const engine::SetAsideEntry> later,
                                      const RestoreSink& sink) {
  EntryTransactions transactions;
  const auto scan = [&](const auto& batch) { return transactions.Add(batch); };
  GNEISS_RETURN_IF_ERROR(engine::ReadSetAside(entry, scan));
  Offset end = entry.end;
  for (const engine::SetAsideEntry& next : later) {
    if (next.tp != entry.tp || next.begin != end || !transactions.HasOpenBefore(entry.end))
      continue;
    GNEISS_RETURN_IF_ERROR(engine::ReadSetAside(next, scan));
    end = next.end;
  }

  RestoredCounts counts;
  Rebatcher out(sink);
  const auto restore = [&](const records::RecordBatchView& batch) -> Status {
    const records::BatchHeader& header = batch.header();
    if (header.is_control()) return {};
    if (transactions.IsAborted(header)) {
      counts.aborted += header.record_count;
      return {};
    }
    GNEISS_ASSIGN_OR_RETURN(const std::int64_t count, out.Add(batch, entry.begin));
    counts.records += count;
    if (transactions.IsUndecided(header)) counts.undecided += count;
    return {};
  };
  GNEISS_RETURN_IF_ERROR(engine::ReadSetAside(entry, restore));
  GNEISS_RETURN_IF_ERROR(out.Flush());
  return counts;
}

}  // namespace gneiss::server
