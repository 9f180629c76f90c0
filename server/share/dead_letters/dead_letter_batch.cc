// SPDX-License-Identifier: Apache-2.0
#include "server/share/dead_letters/dead_letter_batch.h"

#include <algorithm>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "protocol/records/batch_builder.h"
#include "server/base/burst_log.h"
#include "server/base/dead_letter_headers.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kDeadLetterReadBytes = std::size_t{256} << 10;
// Only a batch of one record is larger.
constexpr std::size_t kDeadLetterBatchBytes = std::size_t{1} << 20;
// An upper bound for the lengths, deltas and attributes of a record, and the lengths of a header.
constexpr std::size_t kDeadLetterFramingBytes = 32;
constexpr std::size_t kDeadLetterHeaderFramingBytes = 10;

std::string_view DeadLetterMessage(DeadLetterCause cause) {
  return cause == DeadLetterCause::kRejected ? "Offset rejected by client."
                                             : "Offset delivery count exceeded the threshold.";
}

class DeadLetterBatcher {
 public:
  DeadLetterBatcher(const engine::PartitionLog& source, const DeadLetterFormat& format)
      : source_(source), format_(format), builder_({.codec = format.codec}) {}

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
  enum class Content : std::uint8_t { kPosition, kCopy };

  bool is_full() const { return full_at_ != kNoOffset; }

  Status AddRange(const DeadLetterRange& range) {
    const Offset end = range.last + 1;
    const engine::LogOffsets offsets = source_.offsets();
    // A new leader's high watermark may still be below what its predecessor delivered.
    if (offsets.high_watermark < std::min(end, offsets.log_end))
      return Fail(Errc::kOutOfRange, "the records are above the high watermark");
    next_ = range.first;
    Offset from = std::max(range.first, offsets.log_start);
    while (range.form != DeadLetterForm::kWithoutCopy && from < std::min(end, offsets.log_end) &&
           !is_full()) {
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
      if (!is_full() && !batch.header().is_control()) Add(range, record->offset, &*record);
      next_ = record->offset + 1;
    }
    return batch.header().next_offset();
  }

  // Records that were deleted or compacted since their delivery, or that a cache read upstream.
  void AddMissing(const DeadLetterRange& range, Offset end) {
    for (; next_ < end && !is_full(); next_ = next_ + 1) Add(range, next_, nullptr);
  }

  static std::size_t BytesOf(const records::NewRecord& letter) {
    std::size_t bytes =
        kDeadLetterFramingBytes + letter.key.value_or("").size() + letter.value.value_or("").size();
    for (const auto& header : letter.headers)
      bytes += kDeadLetterHeaderFramingBytes + header.key.size() + header.value.value_or("").size();
    return bytes;
  }

  // `record` is null if it was not read.
  void Add(const DeadLetterRange& range, Offset offset, const records::RecordView* record) {
    if (record != nullptr && format_.copy_record) {
      if (TryAdd(range, offset, record, Content::kCopy)) return;
      LOG_BURST(WARNING, "record too large to copy to the dead-letter topic")
          << " partition=" << range.tp << " offset=" << offset
          << " bytes=" << record->size_of_fields();
    }
    TryAdd(range, offset, record, Content::kPosition);
  }

  // False if a copy is too large even for a batch of its own.
  bool TryAdd(const DeadLetterRange& range, Offset offset, const records::RecordView* record,
              Content content) {
    std::deque<std::string> texts;
    const auto keep = [&texts](std::string text) -> std::string_view {
      return texts.emplace_back(std::move(text));
    };
    std::vector<records::HeaderView> headers = {
        {dlq_header::kTopic, range.tp.topic},
        {dlq_header::kPartition, keep(std::to_string(range.tp.partition.value()))},
        {dlq_header::kOffset, keep(std::to_string(offset.value()))},
        {dlq_header::kGroup, range.group},
        {dlq_header::kDeliveryCount, keep(std::to_string(range.delivery_count))},
        {dlq_header::kMessage, DeadLetterMessage(range.cause)},
        {dlq_header::kTopicId, keep(range.topic_id.ToString())}};
    if (record != nullptr)
      headers.push_back({dlq_header::kTimestamp, keep(std::to_string(record->timestamp))});
    records::NewRecord letter{.timestamp = format_.now};
    if (content == Content::kCopy) {
      letter.key = record->key;
      letter.value = record->value;
      headers.push_back({dlq_header::kCopy, "true"});
      for (const auto& [name, value] : record->headers)
        headers.push_back({keep(std::string(dlq_header::kCopiedPrefix).append(name)), value});
    }
    if (format_.needs_key && !letter.key) {
      letter.key =
          keep(range.group + ":" + range.tp.ToString() + "@" + std::to_string(offset.value()));
      headers.push_back({dlq_header::kGeneratedKey, "true"});
    }
    letter.headers = headers;
    const std::size_t bytes = BytesOf(letter);
    if (content == Content::kCopy && records::kHeaderBytes + bytes > format_.batch_bytes_max)
      return false;
    const std::size_t bytes_max = std::min(format_.batch_bytes_max, kDeadLetterBatchBytes);
    if (builder_.record_count() > 0 && builder_.size_in_bytes() + bytes > bytes_max) {
      full_at_ = offset;
    } else {
      builder_.Add(letter);
    }
    return true;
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
