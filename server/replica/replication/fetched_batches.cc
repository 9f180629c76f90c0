// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/fetched_batches.h"

#include <cstddef>
#include <limits>
#include <string>

#include "protocol/records/record_batch.h"

namespace gneiss::server {
namespace {

std::string Digits(Offset offset) { return std::to_string(offset.value()); }
std::string Digits(LeaderEpoch epoch) { return std::to_string(epoch.value()); }

Status CheckPlace(const records::BatchHeader& batch, const LogTail& tail,
                  LeaderEpoch leader_epoch) {
  if (batch.last_offset_delta < 0) return Fail(Errc::kCorrupt, "a batch ends before it begins");
  constexpr Offset kLast{std::numeric_limits<std::int64_t>::max()};
  if (batch.base_offset < Offset(0) || kLast - batch.base_offset <= batch.last_offset_delta) {
    return Fail(Errc::kCorrupt, "a batch begins at " + Digits(batch.base_offset));
  }
  const Offset begins = tail.empty ? batch.last_offset() : batch.base_offset;
  if (begins < tail.log_end) {
    return Fail(Errc::kCorrupt, "a batch begins at " + Digits(batch.base_offset) +
                                    ", but the log end offset is " + Digits(tail.log_end));
  }
  if (batch.leader_epoch < tail.last_epoch || batch.leader_epoch > leader_epoch) {
    return Fail(Errc::kCorrupt, "the batch at " + Digits(batch.base_offset) + " is of epoch " +
                                    Digits(batch.leader_epoch) + ", after one of " +
                                    Digits(tail.last_epoch) + " in epoch " + Digits(leader_epoch));
  }
  return {};
}

LogTail TailBehind(const records::BatchHeader& batch) {
  return {.log_end = batch.next_offset(), .last_epoch = batch.leader_epoch};
}

}  // namespace

Result<std::vector<SharedBytes>> CheckFetchedBatches(const SharedBytes& records, LogTail tail,
                                                     LeaderEpoch leader_epoch) {
  std::vector<SharedBytes> batches;
  records::BatchScanner scanner(records.view());
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(const auto batch, scanner.Next());
    if (!batch) return batches;
    GNEISS_RETURN_IF_ERROR(batch->VerifyCrc());
    GNEISS_RETURN_IF_ERROR(CheckPlace(batch->header(), tail, leader_epoch));
    const std::size_t position = static_cast<std::size_t>(batch->bytes().data() - records.data());
    batches.push_back(records.Slice(position, batch->bytes().size()));
    tail = TailBehind(batch->header());
  }
}

Result<std::vector<SharedBytes>> CheckShippedBatches(std::span<const engine::ShippedBatch> shipped,
                                                     Gaps gaps, LogTail tail,
                                                     LeaderEpoch leader_epoch) {
  std::vector<SharedBytes> batches;
  batches.reserve(shipped.size());
  for (const engine::ShippedBatch& one : shipped) {
    GNEISS_ASSIGN_OR_RETURN(const auto batch, records::RecordBatchView::Parse(one.bytes.view()));
    const records::BatchHeader& header = batch.header();
    if (batch.bytes().size() != one.bytes.size()) {
      return Fail(Errc::kCorrupt,
                  "trailing bytes after the batch at " + Digits(header.base_offset));
    }
    GNEISS_RETURN_IF_ERROR(CheckPlace(header, tail, leader_epoch));
    // The CRC does not cover the base offset.
    if (header.last_offset() != one.last_offset) {
      return Fail(Errc::kCorrupt, "the batch at " + Digits(header.base_offset) +
                                      " does not end at " + Digits(one.last_offset));
    }
    if (gaps == Gaps::kNone && header.base_offset > tail.log_end) {
      return Fail(Errc::kCorrupt, "there is nothing between " + Digits(tail.log_end) + " and " +
                                      Digits(header.base_offset));
    }
    GNEISS_RETURN_IF_ERROR(batch.VerifyCrc());
    tail = TailBehind(header);
    batches.push_back(one.bytes);
  }
  return batches;
}

}  // namespace gneiss::server
