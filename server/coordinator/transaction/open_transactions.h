// SPDX-License-Identifier: Apache-2.0
#pragma once

// What metrics show of transactions.

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "server/coordinator/transaction/state/transaction_snapshot.h"

namespace gneiss::server {

// Since the broker has led the partitions of __transaction_state.
struct TransactionCounters {
  std::uint64_t committed = 0;
  std::uint64_t aborted = 0;
  std::uint64_t timed_out = 0;  // of these, by transaction.timeout.ms
  std::uint64_t ids_expired = 0;
  std::uint64_t marker_retries = 0;  // partitions that could not be told at once
};

// One that has begun and has not come to its end in all partitions.
struct OpenTransaction {
  std::string transactional_id;
  TransactionPhase phase = TransactionPhase::kOngoing;
  TimestampMs started = kNoTimestamp;
  std::size_t partitions = 0;
};

// Of one shard, or of all.
struct TransactionMetrics {
  std::size_t shards_loading = 0;
  std::map<TransactionPhase, std::size_t> ids;
  std::vector<OpenTransaction> open;  // in no order
  TransactionCounters counters;
};

}  // namespace gneiss::server
