// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>
#include <vector>
#include "protocol/base/ids.h"
#include "protocol/records/record_batch.h"

namespace gneiss::records {

// AbortedFilter finds the batches that a read_committed consumer skips. Threads: one at a time.
class AbortedFilter {
 public:
  AbortedFilter() = default;
  // From the aborted transactions of a Fetch response or of a log.
  template <class Transaction>
  explicit AbortedFilter(const std::vector<Transaction>& aborted) {
    for (const Transaction& one : aborted)
      pending_.emplace(Offset(one.first_offset), ProducerId(one.producer_id));
  }

  // Whether the batch has records of an aborted transaction, or is its marker.
  // REQUIRES: it is called once for each batch, markers included, in offset order.
  bool IsAborted(const BatchHeader& batch) {
    while (!pending_.empty() && pending_.begin()->first <= batch.last_offset()) {
      open_.insert(pending_.extract(pending_.begin()).mapped());
    }
    if (batch.is_control()) return open_.erase(batch.producer_id) > 0;
    return batch.is_transactional() && open_.contains(batch.producer_id);
  }

 private:
  std::multimap<Offset, ProducerId> pending_;  // by first offset
  std::set<ProducerId> open_;
};

}  // namespace gneiss::records
