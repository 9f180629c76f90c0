// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <span>
#include <vector>

#include "engine/api/partition_log.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/records/batch_builder.h"
#include "protocol/records/record_batch.h"
#include "protocol/records/validate.h"
#include "server/base/error_mapping.h"
#include "server/coordinator/runtime/coordinator_record.h"
#include "server/metadata/topic_config.h"

namespace gneiss::server {

// How coordinators use their internal topics: __consumer_offsets and __transaction_state.

// One batch for a partition of a topic with these settings, so whole or not at all. The errors are
// those of a batch that the topic does not take. Each record gets `headers`.
Result<records::ValidatedBatch> MakeCoordinatorBatch(
    const std::vector<CoordinatorRecord>& records, const TopicConfig& config, TimestampMs now,
    const records::BatchOptions& options = {}, std::span<const records::HeaderView> headers = {});

// Goes through a partition from its start to its end. Blocks. Errors: of reading, of a batch's
// format, and of `visit`.
Status ForEachBatch(const engine::PartitionLog& log,
                    const std::function<Status(const records::RecordBatchView&)>& visit);

// Runs `work` when all that the log has now is on all in-sync replicas: at once, or on the thread
// that hears of it, where it must not block. A coordinator that served before would forget what the
// last one has acknowledged, or tell what is lost again. If another broker leads before that,
// `work` is dropped.
void WhenReplicated(engine::PartitionLog& log, std::move_only_function<void()> work);

// How coordinators append: as the leader of `epoch`, and nobody hears of it before it is safe.
engine::AppendTerms CoordinatorTerms(LeaderEpoch epoch);

// What a client is told when its coordinator could not write.
ErrorCode CoordinatorWriteError(Errc code);

}  // namespace gneiss::server
