// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/promotion_gate.h"

#include <algorithm>
#include <set>

namespace gneiss::server {
namespace {

std::pair<Uuid, PartitionId> GateKeyOf(const Partition& mirror) {
  return {mirror.topic_id, mirror.tp.partition};
}

}  // namespace

PromotionGate::Pass::Pass(PromotionGate& gate, const Partition& mirror)
    : gate_(gate), key_(GateKeyOf(mirror)) {}

PromotionGate::Pass::~Pass() {
  const MutexLock lock(gate_.mutex_);
  --gate_.partitions_[key_].in_flight;
}

void PromotionGate::Pass::OnStored(Offset end) {
  const MutexLock lock(gate_.mutex_);
  Offset& stored_end = gate_.partitions_[key_].stored_end;
  stored_end = std::max(stored_end, end);
}

std::shared_ptr<PromotionGate::Pass> PromotionGate::Enter(const Partition& mirror, TimePoint now) {
  const MutexLock lock(mutex_);
  State& state = partitions_[GateKeyOf(mirror)];
  if (now < state.held_until) return nullptr;
  auto pass = std::make_shared<Pass>(*this, mirror);
  ++state.in_flight;
  return pass;
}

bool PromotionGate::Hold(const Partition& mirror, TimePoint until) {
  const Offset copied = mirror.log->offsets().high_watermark;
  const MutexLock lock(mutex_);
  State& state = partitions_[GateKeyOf(mirror)];
  state.held_until = until;
  return state.in_flight == 0 && copied >= state.stored_end;
}

void PromotionGate::SetLedPartitions(const std::vector<PartitionPtr>& led) {
  std::set<std::pair<Uuid, PartitionId>> mirrors;
  for (const PartitionPtr& partition : led) {
    if (partition->config->link.IsMirror()) mirrors.insert(GateKeyOf(*partition));
  }
  const MutexLock lock(mutex_);
  std::erase_if(partitions_, [&mirrors](const auto& entry) {
    return entry.second.in_flight == 0 && !mirrors.contains(entry.first);
  });
}

}  // namespace gneiss::server
