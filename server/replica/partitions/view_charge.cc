// SPDX-License-Identifier: Apache-2.0
#include "server/replica/partitions/view_charge.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace gneiss::server {

bool ChargeView(ResponseAccount* account, const engine::PartitionLog& log, bool needs_batch,
                engine::ReadView& view) {
  engine::BatchList& batches = view.batches;
  if (batches.empty()) {
    batches = {};  // it may have an iterator
    return true;
  }
  if (account == nullptr) {
    batches.SetCharge(nullptr, log.log_dir_index());
    return true;
  }
  const std::size_t allowance = account->Allowance();
  if (const std::size_t memory = batches.MemoryBytes(); memory <= allowance) {
    batches.SetCharge(account->Charge(memory), log.log_dir_index());
    return true;
  }
  const std::size_t count = batches.CountWithin(SIZE_MAX, allowance);
  const bool is_complete = count == batches.size();
  view.bytes = batches.Truncate(std::max<std::size_t>(count, needs_batch ? 1 : 0));
  std::shared_ptr<const void> charge;
  if (count == 0 && needs_batch && batches.StorageOf(0) == engine::BatchList::Storage::kHeap) {
    charge = account->TryChargeBatch(view.bytes);
    if (charge == nullptr) view.bytes = batches.Truncate(0);
  }
  batches.Compact();
  // All readers share a memtable, which has a budget of its own: nobody waits for a batch in one.
  if (charge == nullptr) charge = account->Charge(std::min(batches.MemoryBytes(), allowance));
  batches.SetCharge(std::move(charge), log.log_dir_index());
  return is_complete;
}

}  // namespace gneiss::server
