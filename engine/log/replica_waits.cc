// SPDX-License-Identifier: Apache-2.0
#include "engine/log/replica_waits.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace gneiss::engine {
namespace {

Offset LastOffset(const ReplicaWaits::Wait& wait) { return wait.result.last_offset; }

}  // namespace

// A retry may come in behind what was appended after its original.
void ReplicaWaits::Add(Wait wait) {
  const auto at = std::ranges::upper_bound(waits_, wait.result.last_offset, {}, LastOffset);
  waits_.insert(at, std::move(wait));
}

std::vector<ReplicaWaits::Wait> ReplicaWaits::TakeBelow(Offset high_watermark) {
  const auto end = std::ranges::lower_bound(waits_, high_watermark, {}, LastOffset);
  if (end == waits_.end()) return TakeAll();
  std::vector<Wait> taken(std::make_move_iterator(waits_.begin()), std::make_move_iterator(end));
  waits_.erase(waits_.begin(), end);
  return taken;
}

std::vector<ReplicaWaits::Wait> ReplicaWaits::TakeAll() { return std::exchange(waits_, {}); }

}  // namespace gneiss::engine
