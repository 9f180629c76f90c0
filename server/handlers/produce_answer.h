// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/api/partition_log.h"
#include "protocol/base/result.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/records/validate.h"
#include "server/handlers/produce_batch.h"

namespace gneiss::server {

// True if `records` is one whole batch of the present format, with or without a torn rest. What is
// not is refused before the log is asked, which shows in the answer.
bool HasShapeOfABatch(const SharedBytes& records);

// Adds one batch to the topic's metrics.
void CountProduced(const Partition& partition, std::size_t bytes, std::int64_t record_count);

// These fill in the batch's answer: for records that break a rule, and for what the log has said.
void AnswerRefusal(const ProduceBatch& batch, const records::ValidationFailure& failure);
void AnswerAppend(const ProduceBatch& batch, const Result<engine::AppendResult>& appended);

}  // namespace gneiss::server
