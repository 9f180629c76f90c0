// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>
#include <string>

#include <boost/asio/awaitable.hpp>

#include "engine/api/partition_log.h"
#include "protocol/records/record_batch.h"
#include "server/base/error_mapping.h"
#include "server/coordinator/transaction/transaction_admission.h"
#include "server/net/dispatch/request_context.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

// A partition that a producer writes to within a transaction.
struct TransactionEntry {
  PartitionPtr partition;
  records::BatchHeader batch;  // producer, epoch and sequence
  // For the append, if there is no error.
  std::optional<engine::TransactionTicket> ticket = std::nullopt;
  ErrorCode error = ErrorCode::kNone;
};

// Asks the coordinator about those partitions in which the producer has no transaction open: their
// next batch begins one. `error` is as TransactionCoordinator::AddOrVerifyPartitions has it.
// REQUIRES: the entries have one producer and epoch.
boost::asio::awaitable<void> EnterTransaction(RequestContext& ctx, std::string transactional_id,
                                              Admission admission,
                                              std::span<TransactionEntry> entries);

// What a client is told that does not know the code, or would not try again: nobody can say whether
// the partition is part of the transaction. Produce and TxnOffsetCommit have different codes for
// it.
bool IsWithoutCoordinator(ErrorCode error);

}  // namespace gneiss::server
