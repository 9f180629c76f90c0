// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/pending_producers.h"

#include <algorithm>

#include "engine/api/log_gaps.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine::tier {

Status PendingProducers::Update(const PartitionLog& log, const RocksPartitionLog::TierView& view,
                                Offset from) {
  from = std::max(from, view.local.log_start);
  if (view.cuts != cuts_ || from < from_) *this = {};
  cuts_ = view.cuts;
  from_ = from;
  std::erase_if(ends_, [from](const auto& one) { return one.second <= from; });
  GNEISS_RETURN_IF_ERROR(
      AllHeaders(log, std::max(next_, from), view.local.log_end, [this](const auto& batch) {
        next_ = batch.next_offset();
        if (batch.is_transactional()) ends_[batch.producer_id] = next_;
        return true;
      }));
  return {};
}

}  // namespace gneiss::engine::tier
