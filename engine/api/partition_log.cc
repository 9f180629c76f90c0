// SPDX-License-Identifier: Apache-2.0
#include "engine/api/partition_log.h"

#include <algorithm>

#include "engine/api/replica_health.h"

namespace gneiss::engine {

const char* ToText(LogStartReason reason) {
  switch (reason) {
    case LogStartReason::kBeginning:
      return "beginning";
    case LogStartReason::kDeleteRecords:
      return "DeleteRecords";
    case LogStartReason::kRetentionMs:
      return "retention.ms";
    case LogStartReason::kRetentionBytes:
      return "retention.bytes";
    case LogStartReason::kMissing:
      return "missing";
  }
  return "unknown";
}

bool IsAbortedBatch(const PartitionLog& log, const ReadView& view,
                    const records::BatchHeader& header) {
  if (!header.is_transactional() || header.is_control()) return false;
  if (view.aborted) {
    return std::ranges::any_of(*view.aborted, [&](const AbortedTransaction& txn) {
      return txn.producer_id == header.producer_id && txn.first_offset <= header.base_offset &&
             header.base_offset < txn.last_offset;
    });
  }
  const auto aborted = log.AbortedTransactions(header.base_offset, header.next_offset());
  return std::ranges::find(aborted, header.producer_id, &AbortedTransaction::producer_id) !=
         aborted.end();
}

ReplicaHealth PartitionLog::health() const { return {}; }

void PartitionLog::SetMark(ReplicaMark, bool, std::move_only_function<void(Status)> done) {
  done(Fail(Errc::kUnsupportedVersion, "this log keeps no marks"));
}

}  // namespace gneiss::engine
