// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/sender_pool.h"

#include <algorithm>
#include <iterator>

#include "server/upstream/proxy/produce_sender.h"

namespace gneiss::server {
namespace {

// Beyond this the clients of one partition share, so that a slow one cannot take all senders.
constexpr std::size_t kUnsharedSendersPerBroker = 64;
constexpr std::size_t kSendersPerBrokerMax = 256;
constexpr std::size_t kProduceSendersMax = 4000;  // a broker's first one is always allowed

}  // namespace

SenderPool::SenderPool(UpstreamClient& client) : client_(client) {}

SenderPool::~SenderPool() = default;

void SenderPool::Stop() {
  const MutexLock lock(mutex_);
  is_stopped_ = true;
  leases_.clear();
  slots_.clear();
}

bool SenderPool::Enqueue(BrokerId leader, const PassedWritePtr& write) {
  const PassedBatch& batch = write->batch();
  const MutexLock lock(mutex_);
  if (is_stopped_) return false;
  ForgetFinishedLeases();
  Lease& lease = leases_[{leader, batch.connection}];
  if (lease.slot == nullptr || lease.generation != lease.slot->generation ||
      lease.slot->sender->is_idle()) {
    lease.slot = Choose(leader, batch);
    lease.generation = lease.slot->generation;
  }
  if (!lease.slot->sender->Enqueue(write)) return false;
  lease.slot->last_written = batch.partition->tp;
  lease.last_write = write;
  return true;
}

// The first idle one, so that those that a burst has left behind can close their connections.
SenderPool::Slot* SenderPool::Choose(BrokerId leader, const PassedBatch& batch) {
  std::list<Slot>& slots = slots_[leader];
  std::size_t busy = 0;
  Slot* of_partition = nullptr;
  for (Slot& slot : slots) {
    if (!slot.sender->is_idle()) {
      ++busy;
      if (slot.last_written == batch.partition->tp) of_partition = &slot;
    } else if (busy < kUnsharedSendersPerBroker || of_partition == nullptr) {
      ++slot.generation;
      return &slot;
    }
  }
  if (busy >= kUnsharedSendersPerBroker && of_partition != nullptr) return of_partition;
  if (busy >= kSendersPerBrokerMax || (busy > 0 && slot_count_ >= kProduceSendersMax)) {
    return &*std::next(slots.begin(), static_cast<std::ptrdiff_t>(batch.connection % busy));
  }
  ++slot_count_;
  slots.push_back({.sender = std::make_unique<ProduceSender>(client_, leader)});
  return &slots.back();
}

void SenderPool::ForgetFinishedLeases() {
  if (leases_.size() < 2 * std::max(leases_kept_, kProduceSendersMax)) return;
  std::erase_if(leases_, [](const auto& entry) { return entry.second.last_write.expired(); });
  leases_kept_ = leases_.size();
}

}  // namespace gneiss::server
