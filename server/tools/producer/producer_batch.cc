// SPDX-License-Identifier: Apache-2.0
#include "server/tools/producer/producer_batch.h"

#include <algorithm>
#include <utility>

#include "protocol/records/varint.h"

namespace gneiss::tools::producer {

std::size_t SizeUpperBound(const records::NewRecord& record) {
  constexpr std::size_t kRecordOverheadMax = 21;  // length, attributes, timestamp and offset
  const auto field = [](std::optional<std::string_view> bytes) -> std::size_t {
    return bytes ? records::VarintSize(std::ssize(*bytes)) + bytes->size() : 1;
  };
  std::size_t size = records::kHeaderBytes + kRecordOverheadMax + field(record.key) +
                     field(record.value) + records::VarintSize(std::ssize(record.headers));
  for (const records::HeaderView& header : record.headers) {
    size += field(header.key) + field(header.value);
  }
  return size;
}

void ProducerBatch::Append(const records::NewRecord& record, const SentRecord& sent) {
  builder_.Add(record);
  sent_.push_back(sent);
  size_ = builder_.size_in_bytes();
}

Result<SharedBytes> ProducerBatch::Encode() {
  if (!encoded_) {
    GNEISS_ASSIGN_OR_RETURN(std::string built, builder_.Build());
    encoded_ = std::make_shared<std::string>(std::move(built));
  }
  const std::span<const std::byte> bytes = AsBytes(*encoded_);
  if (sequence) {
    GNEISS_ASSIGN_OR_RETURN(records::BatchHeader header, records::BatchHeader::Parse(bytes));
    header.producer_id = sequence->producer_id;
    header.producer_epoch = sequence->epoch;
    header.base_sequence = sequence->number;
    records::StampedHeader stamped(header);
    stamped.Seal(bytes.subspan(records::kHeaderBytes));
    std::ranges::copy(AsText(stamped.bytes()), encoded_->begin());
  }
  return SharedBytes(encoded_, bytes);
}

Result<std::array<std::unique_ptr<ProducerBatch>, 2>> ProducerBatch::Split() const {
  std::array<std::unique_ptr<ProducerBatch>, 2> halves;
  for (auto& half : halves) {
    half = std::make_unique<ProducerBatch>(partition_, options_, created_at_);
    half->closed = true;
    half->sequence = sequence;
  }
  GNEISS_ASSIGN_OR_RETURN(const auto view, records::RecordBatchView::Parse(AsBytes(*encoded_)));
  GNEISS_ASSIGN_OR_RETURN(auto iterator, records::RecordIterator::Open(view));
  for (std::size_t i = 0; i < sent_.size(); ++i) {
    GNEISS_ASSIGN_OR_RETURN(const auto record, iterator.Next());
    const std::vector<records::HeaderView> headers(record->headers.begin(), record->headers.end());
    halves[2 * i / sent_.size()]->Append({record->timestamp, record->key, record->value, headers},
                                         sent_[i]);
  }
  if (sequence) {
    halves[1]->sequence->number =
        records::AdvanceSequence(sequence->number, halves[0]->record_count());
  }
  return halves;
}

}  // namespace gneiss::tools::producer
