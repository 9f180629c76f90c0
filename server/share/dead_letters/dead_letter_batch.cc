// SPDX-License-Identifier: Apache-2.0
#include "server/share/dead_letters/dead_letter_batch.h"

#include <algorithm>
#include <utility>

#include "protocol/records/batch_builder.h"
#include "server/base/burst_log.h"
#include "server/base/dead_letter_headers.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kDeadLetterReadBytes = std::size_t{256} << 10;
// Only a batch of one record is larger.
constexpr std::size_t kDeadLetterBatchBytes = std::size_t{1} << 20;
// An upper bound for the lengths, deltas and attributes of a record with seven headers.
constexpr std::size_t kDeadLetterFramingBytes = 48;

std::string_view DeadLetterMessage(DeadLetterCause cause) {
  return cause == DeadLetterCause::kRejected ? "Offset rejected by client."
                                             : "Offset delivery count exceeded the threshold.";
}

class DeadLetterBatcher {
 public:
  DeadLetterBatcher(const engine::PartitionLog& source, const DeadLetterFormat& format)
      : source_(source), format_(format) {}

  Result<DeadLetterBatch> Build(std::span<const DeadLetterRange> ranges) {
    DeadLetterBatch batch;
    for (const DeadLetterRange& range : ranges) {
      GNEISS_RETURN_IF_ERROR(AddRange(range));
      if (is_full()) break;
      ++batch.progress.ranges;
    }
    batch.progress.next = full_at_;
    batch.progress.records = static_cast<std::size_t>(builder_.record_count());
    if (batch.progress.records == 0) return batch;
    GNEISS_ASSIGN_OR_RETURN(std::string bytes, builder_.Build());
    batch.bytes = SharedBytes::Own(std::move(bytes));
    return batch;
  }

 private:
  bool is_full() const { return full_at_ != kNoOffset; }

  Status AddRange(const DeadLetterRange& range) {
    const Offset end = range.last + 1;
    const engine::LogOffsets offsets = source_.offsets();
    // A new leader's high watermark may still be below what its predecessor delivered.
    if (offsets.high_watermark < std::min(end, offsets.log_end))
      return Fail(Errc::kOutOfRange, "the records are above the high watermark");
    next_ = range.first;
    Offset from = std::max(range.first, offsets.log_start);
    while (!range.is_copy_refused && from < std::min(end, offsets.log_end) && !is_full()) {
      const auto view = source_.Read(from, {.bytes_max = kDeadLetterReadBytes, .upper_bound = end});
      if (!view && view.error().code != Errc::kCorrupt) return std::unexpected(view.error());
      if (!view) return Fail(Errc::kInvalidRecord, view.error().detail);
      if (view->batches.empty()) break;
      AddMissing(range, from);
      for (const SharedBytes& bytes : view->batches) {
        const Result<Offset> added = AddBatch(range, bytes);
        if (!added) return Fail(Errc::kInvalidRecord, added.error().detail);
        from = *added;
      }
    }
    AddMissing(range, end);
    return {};
  }

  // Returns the offset after the batch.
  Result<Offset> AddBatch(const DeadLetterRange& range, const SharedBytes& bytes) {
    GNEISS_ASSIGN_OR_RETURN(const auto batch, records::RecordBatchView::Parse(bytes.view()));
    if (is_full()) return batch.header().next_offset();
    GNEISS_ASSIGN_OR_RETURN(auto iterator, records::RecordIterator::Open(batch));
    while (!is_full()) {
      GNEISS_ASSIGN_OR_RETURN(const auto record, iterator.Next());
      if (!record || record->offset > range.last) break;
      if (record->offset < next_) continue;
      AddMissing(range, record->offset);
      if (!is_full() && !batch.header().is_control()) Add(range, *record);
      next_ = record->offset + 1;
    }
    return batch.header().next_offset();
  }

  // Records that were deleted or compacted since their delivery, or that a cache read upstream.
  void AddMissing(const DeadLetterRange& range, Offset end) {
    for (; next_ < end && !is_full(); next_ = next_ + 1) Add(range, {.offset = next_});
  }

  void Add(const DeadLetterRange& range, const records::RecordView& record) {
    const std::string partition = std::to_string(range.tp.partition.value());
    const std::string offset = std::to_string(record.offset.value());
    const std::string count = std::to_string(range.delivery_count);
    const records::HeaderView headers[] = {{dlq_header::kTopic, range.tp.topic},
                                           {dlq_header::kPartition, partition},
                                           {dlq_header::kOffset, offset},
                                           {dlq_header::kGroup, range.group},
                                           {dlq_header::kDeliveryCount, count},
                                           {dlq_header::kMessage, DeadLetterMessage(range.cause)},
                                           {dlq_header::kGeneratedKey, "true"}};
    const std::string generated_key =
        format_.needs_key ? range.group + ":" + range.tp.ToString() + "@" + offset : "";
    records::NewRecord letter{.timestamp = format_.now,
                              .headers = std::span(headers, std::size(headers) - 1)};
    std::size_t bytes = kDeadLetterFramingBytes + generated_key.size();
    for (const auto& header : headers)
      bytes += header.key.size() + header.value.value_or("").size();
    const std::size_t copy_bytes =
        record.key.value_or("").size() + record.value.value_or("").size();
    if (format_.copy_record &&
        records::kHeaderBytes + bytes + copy_bytes <= format_.batch_bytes_max) {
      letter.key = record.key;
      letter.value = record.value;
      bytes += copy_bytes;
    } else if (format_.copy_record) {
      LOG_BURST(WARNING, "record too large to copy to the dead-letter topic")
          << " partition=" << range.tp << " offset=" << offset << " bytes=" << copy_bytes;
    }
    if (format_.needs_key && !letter.key) {
      letter.key = generated_key;
      letter.headers = headers;
    }
    const std::size_t bytes_max = std::min(format_.batch_bytes_max, kDeadLetterBatchBytes);
    if (builder_.record_count() > 0 && builder_.size_in_bytes() + bytes > bytes_max) {
      full_at_ = record.offset;
      return;
    }
    builder_.Add(letter);
  }

  const engine::PartitionLog& source_;
  const DeadLetterFormat format_;
  records::BatchBuilder builder_;
  Offset next_;                 // the first offset of the current range that is not covered
  Offset full_at_ = kNoOffset;  // the first record that did not fit
};

}  // namespace

Result<DeadLetterBatch> BuildDeadLetterBatch(const engine::PartitionLog& source,
                                             std::span<const DeadLetterRange> ranges,
                                             const DeadLetterFormat& format) {
  return DeadLetterBatcher(source, format).Build(ranges);
}

}  // namespace gneiss::server
