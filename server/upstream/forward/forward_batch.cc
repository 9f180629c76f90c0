// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/forward/forward_batch.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/api/aborted_in_view.h"
#include "protocol/records/aborted_filter.h"
#include "protocol/records/batch_builder.h"
#include "protocol/records/record_iterator.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kForwardReadBytes = 256 << 10;
constexpr std::size_t kSkippedBytesMax = 16 << 20;  // of aborted records, for one batch
constexpr std::size_t kMergedPlainBytesMax = 4 << 20;
constexpr std::size_t kRecordOverheadMax = 36;  // the attributes and six varints

class BatchMerger {
 public:
  explicit BatchMerger(const ForwardRead& read) : read_(read), range_{read.from, 0} {}

  Offset position() const { return range_.end; }
  bool is_done() const { return is_full_ || position() >= read_.to; }

  Status AddFrom(const engine::PartitionLog& log) {
    GNEISS_ASSIGN_OR_RETURN(
        engine::ReadView view,
        log.Read(position(), {.bytes_max = kForwardReadBytes, .upper_bound = read_.to}));
    if (view.batches.empty()) {
      range_.end = read_.to;
      return {};
    }
    GNEISS_ASSIGN_OR_RETURN(const auto aborted, engine::AbortedInView(log, position(), view));
    aborted_ = records::AbortedFilter(aborted);
    for (const SharedBytes& bytes : view.batches) {
      GNEISS_ASSIGN_OR_RETURN(const auto batch, records::RecordBatchView::Parse(bytes.view()));
      GNEISS_RETURN_IF_ERROR(Add(batch));
      if (is_done()) break;
    }
    return {};
  }

  Result<ForwardBatch> Finish() {
    if (range_.empty()) return ForwardBatch{.range = range_};
    const std::size_t plain_bytes = builder_ ? builder_->size_in_bytes() : bytes_.size();
    if (builder_) {
      GNEISS_ASSIGN_OR_RETURN(bytes_, builder_->Build());
    }
    GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(AsBytes(bytes_)));
    return ForwardBatch{range_, SharedBytes::Own(std::move(bytes_)), plain_bytes,
                        header.max_timestamp};
  }

 private:
  Status Add(const records::RecordBatchView& batch) {
    const records::BatchHeader& header = batch.header();
    if (aborted_.IsAborted(header) || header.is_control() || header.record_count == 0) {
      skipped_bytes_ += header.size_in_bytes();
      is_full_ = skipped_bytes_ > std::max(kSkippedBytesMax, read_.bytes_max);
    } else {
      GNEISS_RETURN_IF_ERROR(batch.VerifyCrc());  // the new CRC must not hide damage
      GNEISS_RETURN_IF_ERROR(AddRecords(batch));
      if (is_full_) return {};
    }
    range_.end = std::min(header.next_offset(), read_.to);
    return {};
  }

  Status AddRecords(const records::RecordBatchView& batch) {
    records::IterateOptions options;
    const bool can_copy = CanCopy(batch.header());
    if (can_copy) options.decompressed_bytes_max = kMergedPlainBytesMax;
    auto iterator = records::RecordIterator::Open(batch, options);
    if (!iterator) {
      if (!can_copy || iterator.error().code != Errc::kMessageTooLarge)
        return std::unexpected(iterator.error());
      if (range_.empty()) Copy(batch);
      is_full_ = true;
      return {};
    }
    while (!is_full_) {
      GNEISS_ASSIGN_OR_RETURN(const auto record, iterator->Next());
      if (!record || record->offset >= read_.to) break;
      if (record->offset >= position()) AddRecord(*record, batch.header().codec());
    }
    return {};
  }

  void AddRecord(const records::RecordView& record, records::Codec codec) {
    if (builder_) {
      const std::size_t size = kRecordOverheadMax + record.key.value_or("").size() +
                               record.value.value_or("").size() + record.headers.bytes().size();
      is_full_ =
          range_.records >= read_.records_max || builder_->size_in_bytes() + size > read_.bytes_max;
      if (is_full_) return;
    } else {
      builder_.emplace(records::BatchOptions{.codec = codec,
                                             .producer_id = read_.producer_id,
                                             .producer_epoch = 0,
                                             .base_sequence = read_.sequence});
    }
    headers_.assign(record.headers.begin(), record.headers.end());
    builder_->Add({record.timestamp, record.key, record.value, headers_});
    range_ = {record.offset + 1, range_.records + 1};
  }

  // Whether the batch could be sent with only its header replaced.
  bool CanCopy(const records::BatchHeader& header) const {
    return header.base_offset >= position() && header.next_offset() <= read_.to &&
           header.record_count - 1 == header.last_offset_delta &&
           header.record_count <= read_.records_max - range_.records &&
           header.timestamp_type() == records::TimestampType::kCreateTime &&
           !header.has_delete_horizon();
  }

  void Copy(const records::RecordBatchView& batch) {
    records::BatchHeader header = batch.header();
    range_ = {header.next_offset(), header.record_count};
    header.base_offset = Offset(0);
    header.leader_epoch = kNoLeaderEpoch;
    header.attributes &= records::kCodecMask;
    header.producer_id = read_.producer_id;
    header.producer_epoch = 0;
    header.base_sequence = read_.sequence;
    records::StampedHeader stamped(header);
    stamped.Seal(batch.records());
    bytes_.append(AsText(stamped.bytes())).append(AsText(batch.records()));
  }

  const ForwardRead read_;
  ForwardRange range_;
  bool is_full_ = false;
  std::size_t skipped_bytes_ = 0;
  records::AbortedFilter aborted_;
  std::vector<records::HeaderView> headers_;
  std::optional<records::BatchBuilder> builder_;
  std::string bytes_;
};

}  // namespace

Result<ForwardBatch> ReadForwardBatch(const engine::PartitionLog& log, const ForwardRead& read) {
  const engine::LogOffsets before = log.offsets();
  BatchMerger merger(read);
  while (!merger.is_done()) GNEISS_RETURN_IF_ERROR(merger.AddFrom(log));
  if (before.log_start > read.from ||
      engine::WereRecordsRemoved(read.from, before, log.offsets())) {
    return Fail(Errc::kOutOfRange, "records were removed during the read");
  }
  return merger.Finish();
}

}  // namespace gneiss::server
