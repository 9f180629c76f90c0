// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/runtime/coordinator_log.h"

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "protocol/records/batch_builder.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kReadBytes = std::size_t{1} << 20;

}  // namespace

Result<records::ValidatedBatch> MakeCoordinatorBatch(const std::vector<CoordinatorRecord>& records,
                                                     const TopicConfig& config, TimestampMs now,
                                                     const records::BatchOptions& options,
                                                     std::span<const records::HeaderView> headers) {
  records::BatchBuilder builder(options);
  for (const CoordinatorRecord& record : records)
    builder.Add({now, record.key, record.value, headers});
  GNEISS_ASSIGN_OR_RETURN(std::string batch, builder.Build());
  const records::ValidationRules rules{.origin = records::AppendOrigin::kCoordinator,
                                       .max_message_bytes = config.max_message_bytes,
                                       .segment_bytes = config.segment_bytes,
                                       .keys = records::KeyRule::kRequired,
                                       .timestamp_type = config.timestamp_type};
  records::ValidationResult valid =
      records::ValidateForAppend(SharedBytes::Own(std::move(batch)), rules, now);
  if (!valid.has_value()) return Fail(valid.error().code, valid.error().detail);
  return std::move(*valid);
}

Status ForEachBatch(const engine::PartitionLog& log,
                    const std::function<Status(const records::RecordBatchView&)>& visit) {
  const engine::LogOffsets offsets = log.offsets();
  Offset next = offsets.log_start;
  while (next < offsets.high_watermark) {
    const engine::ReadLimits limits{.bytes_max = kReadBytes,
                                    .upper_bound = offsets.high_watermark,
                                    .at_least_one_batch = true,
                                    .tier = engine::ReadTier::kAll};
    GNEISS_ASSIGN_OR_RETURN(const engine::ReadView view, log.Read(next, limits));
    if (view.batches.empty()) break;
    for (const SharedBytes& bytes : view.batches) {
      GNEISS_ASSIGN_OR_RETURN(const records::RecordBatchView batch,
                              records::RecordBatchView::Parse(bytes.view()));
      GNEISS_RETURN_IF_ERROR(visit(batch));
      next = batch.header().next_offset();
    }
  }
  return {};
}

void WhenReplicated(engine::PartitionLog& log, std::move_only_function<void()> work) {
  const engine::LogOffsets offsets = log.offsets();
  if (offsets.high_watermark == offsets.log_end) return work();
  const auto shared = std::make_shared<std::move_only_function<void()>>(std::move(work));
  const auto wake = [shared, &log, end = offsets.log_end] {
    if (log.offsets().high_watermark >= end) (*shared)();
  };
  const auto watch = log.WatchHighWatermark(offsets.log_end - 1, wake);
  if (watch == 0) (*shared)();
}

engine::AppendTerms CoordinatorTerms(LeaderEpoch epoch) {
  return {.as = epoch, .acks = engine::Acks::kInSync};
}

ErrorCode CoordinatorWriteError(Errc code) {
  switch (code) {
    case Errc::kNotFound:
    case Errc::kStorage:
    case Errc::kShuttingDown:
    case Errc::kFencedLeaderEpoch:
    case Errc::kNotLeader:
      return ErrorCode::kNotCoordinator;  // the client looks for one that can write
    case Errc::kDiskFull:
    case Errc::kResourceExhausted:
    case Errc::kTimedOut:
      return ErrorCode::kCoordinatorNotAvailable;  // the client tries again
    case Errc::kFencedProducer:                    // of a transaction
      return ErrorCode::kInvalidProducerEpoch;
    case Errc::kInvalidTransactionState:
      return ErrorCode::kInvalidTxnState;
    case Errc::kMalformed:
    case Errc::kUnsupportedVersion:
    case Errc::kInvalidArgument:
    case Errc::kAlreadyExists:
    case Errc::kOutOfRange:
    case Errc::kRemotePending:
    case Errc::kWouldBlock:
    case Errc::kCorrupt:
    case Errc::kInvalidRecord:
    case Errc::kInvalidTimestamp:
    case Errc::kMessageTooLarge:
    case Errc::kRecordListTooLarge:
    case Errc::kUnsupportedCompression:
    case Errc::kOutOfOrderSequence:
    case Errc::kFencedCoordinator:
    case Errc::kUnknownLeaderEpoch:
    case Errc::kInternal:
      return ErrorCode::kUnknownServerError;
  }
  return ErrorCode::kUnknownServerError;
}

}  // namespace gneiss::server
