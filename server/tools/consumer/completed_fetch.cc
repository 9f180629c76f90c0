// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/completed_fetch.h"

#include <utility>

#include "protocol/base/big_endian.h"
#include "server/tools/consumer/legacy_message.h"
#include "server/tools/failure.h"

namespace gneiss::tools::consumer {
namespace {

void AdvancePast(const records::BatchHeader& header, Position& position) {
  const std::int64_t next =
      records::AddWrapping(header.base_offset.value(), std::int64_t{header.last_offset_delta} + 1);
  if (next > position.offset) position = {next, header.leader_epoch.value()};
}

// None at the end, which may be a truncated batch or message.
Result<std::optional<records::RecordBatchView>> TakeBatch(std::span<const std::byte>& bytes) {
  if (bytes.size() < records::kBatchOverheadBytes) return std::nullopt;
  const auto length = LoadBigEndian<std::int32_t>(bytes.data() + sizeof(std::int64_t));
  if (std::cmp_greater(length, bytes.size() - records::kBatchOverheadBytes)) return std::nullopt;
  GNEISS_ASSIGN_OR_RETURN(const auto batch, records::RecordBatchView::Parse(bytes));
  bytes = bytes.subspan(batch.bytes().size());
  return batch;
}

}  // namespace

Position EndOf(const CompletedFetch& fetch) {
  Position end = fetch.start;
  std::span<const std::byte> rest = fetch.batches.view();
  while (true) {
    while (const auto message = TakeLegacyMessage(rest)) {
      AdvancePast({.base_offset = Offset(message->offset)}, end);
    }
    const auto batch = TakeBatch(rest);
    if (!batch || !*batch) return end;
    AdvancePast((*batch)->header(), end);
  }
}

std::vector<ConsumerRecord> FetchReader::Read() {
  std::vector<ConsumerRecord> out;
  if (status_) status_ = ReadInto(out);
  if (status_ || !out.empty()) return out;
  throw Failure("org.apache.kafka.common.KafkaException",
                "Record batch for partition " + fetch_.partition.ToString() + " at offset " +
                    std::to_string(position_.offset) +
                    " is invalid, cause: " + status_.error().detail);
}

Status FetchReader::ReadInto(std::vector<ConsumerRecord>& out) {
  while (out.size() < options_.records_max) {
    if (!in_batch_) {
      GNEISS_ASSIGN_OR_RETURN(const auto batch, NextBatch());
      if (!batch) break;
      GNEISS_RETURN_IF_ERROR(Open(*batch));
      continue;
    }
    const records::BatchHeader& header = batch_->header();
    GNEISS_ASSIGN_OR_RETURN(const auto record, batch_->Next());
    if (!record) {
      in_batch_ = false;
      AdvancePast(header, position_);
      const bool is_copy = header.codec() != records::Codec::kNone || magic_ != records::kMagic;
      if (is_copy && !out.empty()) break;  // `out` borrows what the next batch would replace
    } else if (record->offset.value() >= position_.offset) {
      position_ = {records::AddWrapping(record->offset.value(), 1), header.leader_epoch.value()};
      out.push_back({*record, fetch_.partition.partition, header.timestamp_type(), magic_ != 0});
    }
  }
  return {};
}

Result<std::optional<records::RecordBatchView>> FetchReader::NextBatch() {
  const std::optional<LegacyMessage> message = TakeLegacyMessage(rest_);
  magic_ = message ? message->magic : records::kMagic;
  if (!message) return TakeBatch(rest_);
  if (options_.check_crcs) GNEISS_RETURN_IF_ERROR(VerifyLegacyCrc(*message));
  GNEISS_ASSIGN_OR_RETURN(std::string batch, UpConvert(*message));
  converted_ = SharedBytes::Own(std::move(batch));
  std::span<const std::byte> bytes = converted_.view();
  return TakeBatch(bytes);
}

Status FetchReader::Open(const records::RecordBatchView& batch) {
  if (options_.check_crcs) GNEISS_RETURN_IF_ERROR(batch.VerifyCrc());
  const records::BatchHeader& header = batch.header();
  if (fetch_.aborted.IsAborted(header) || header.is_control() || header.record_count == 0) {
    AdvancePast(header, position_);
    return {};
  }
  GNEISS_ASSIGN_OR_RETURN(batch_, records::RecordIterator::Open(batch));
  in_batch_ = true;
  return {};
}

}  // namespace gneiss::tools::consumer
