// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/pending_producers.h"

#include <algorithm>

#include "protocol/records/record_batch.h"

namespace gneiss::engine::tier {

Status PendingProducers::Update(const PartitionLog& log, const RocksPartitionLog::TierView& view,
                                Offset from) {
  from = std::max(from, view.local.log_start);
  if (view.cuts != cuts_ || from < from_) *this = {};
  cuts_ = view.cuts;
  from_ = from;
  std::erase_if(ends_, [from](const auto& one) { return one.second <= from; });
  for (next_ = std::max(next_, from); next_ < view.local.log_end;) {
    GNEISS_ASSIGN_OR_RETURN(const ReadView read, log.Read(next_, {1 << 20, view.local.log_end}));
    if (read.batches.empty()) break;
    for (const SharedBytes& batch : read.batches) {
      GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(batch.view()));
      next_ = header.next_offset();
      if (header.is_transactional()) ends_[header.producer_id] = next_;
    }
  }
  return {};
}

}  // namespace gneiss::engine::tier
