// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/produce_answer.h"

#include <cstdint>

#include "protocol/records/record_batch.h"
#include "server/replica/replication/replica_set.h"

namespace gneiss::server {
namespace {

// The log start is told when the log itself refused, as a check of its own in Kafka, and is -1 for
// what is refused before.
bool TellsLogStart(ErrorCode error) {
  switch (error) {
    case ErrorCode::kInvalidRecord:
    case ErrorCode::kInvalidTimestamp:
    case ErrorCode::kOutOfOrderSequenceNumber:
    case ErrorCode::kInvalidProducerEpoch:
    case ErrorCode::kInvalidTxnState:
      return true;
    default:
      return false;
  }
}

}  // namespace

void CountProduced(const Partition& partition, std::size_t bytes, std::int64_t record_count) {
  TopicTraffic& traffic = *partition.traffic;
  traffic.produced_bytes.Add(bytes);
  traffic.produced_batches.Add();
  traffic.produced_records.Add(static_cast<std::uint64_t>(record_count));
}

bool HasShapeOfABatch(const SharedBytes& records) {
  records::BatchScanner scanner(records.view());
  const auto first = scanner.Next();
  if (!first || !*first) return false;
  const auto second = scanner.Next();
  return !second || !*second;
}

void AnswerRefusal(const ProduceBatch& batch, const records::ValidationFailure& failure) {
  ProduceAnswer& answer = *batch.answer;
  const ErrorCode error = ToKafka(failure.code);
  Refuse(error, answer);
  const bool has_no_shape = error == ErrorCode::kInvalidRecord && !HasShapeOfABatch(batch.records);
  if (TellsLogStart(error) && !has_no_shape) {
    answer.log_start_offset = batch.partition->log->offsets().log_start.value();
  }
  answer.error_message = failure.message;
  for (const records::RecordError& record : failure.record_errors) {
    answer.record_errors.push_back({record.index, record.text});
  }
}

void AnswerAppend(const ProduceBatch& batch, const Result<engine::AppendResult>& appended) {
  ProduceAnswer& answer = *batch.answer;
  if (appended) {
    answer.base_offset = appended->base_offset.value();
    answer.log_append_time_ms = appended->log_append_time;
    answer.log_start_offset = appended->log_start_offset.value();
    if (!appended->duplicate) {
      CountProduced(*batch.partition, batch.bytes,
                    appended->last_offset - appended->base_offset + 1);
    }
    const bool waited = batch.terms.acks == engine::Acks::kInSync;
    if (waited && LacksReplicas(batch.partition->replicas)) {
      // They were there when it was appended.
      answer.error_code = ToWire(ErrorCode::kNotEnoughReplicasAfterAppend);
    }
    return;
  }
  const ErrorCode error = ToKafka(appended.error().code);
  Refuse(error, answer);
  if (TellsLogStart(error)) {
    answer.log_start_offset = batch.partition->log->offsets().log_start.value();
  }
}

}  // namespace gneiss::server
