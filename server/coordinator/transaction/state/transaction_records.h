// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "protocol/records/record_batch.h"
#include "server/coordinator/runtime/coordinator_record.h"
#include "server/coordinator/transaction/state/transaction_snapshot.h"

namespace gneiss::server {

// The records of __transaction_state, in Kafka's format.

// `cluster_version`: transaction.version, which decides on the version of the record. A snapshot
// that is kDead becomes a tombstone. kMalformed for an id that the format cannot hold (32767
// bytes).
Result<CoordinatorRecord> TransactionRecord(const std::string& transactional_id,
                                            const TransactionSnapshot& snapshot,
                                            std::int16_t cluster_version);

// Whether the first of a batch's uncompressed records prepares or completes a commit or an abort.
bool EndsTransaction(std::string_view batch_records);

// TransactionReplay folds the batches of one partition of __transaction_state, oldest first, into
// what they leave of each transactional id.
// Threads: one.
class TransactionReplay {
 public:
  // Errors: those of the batch's format. A record that cannot be read is reported in the log and
  // left out: it must not take the others of its partition away.
  Status Add(const records::RecordBatchView& batch);
  std::map<std::string, TransactionSnapshot> Take() { return std::move(snapshots_); }
  const std::map<std::string, TransactionSnapshot>& snapshots() const { return snapshots_; }

 private:
  std::map<std::string, TransactionSnapshot> snapshots_;
};

}  // namespace gneiss::server
