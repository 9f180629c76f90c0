// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/sender_pool.h"

#include <algorithm>
#include <iterator>

#include <glog/logging.h>

#include "server/upstream/proxy/produce_sender.h"

namespace gneiss::server {
namespace {

// Beyond this the clients of one partition share, so that a slow one cannot take all senders.
constexpr std::size_t kUnsharedSendersPerBroker = 64;
constexpr std::size_t kSendersPerBrokerMax = 256;
constexpr std::size_t kProduceSendersMax = 4000;  // a broker's first one is always allowed
// Clients are slowed down long before. The batches stay in their request frames.
constexpr std::size_t kPoolBytesQueuedMax = std::size_t{256} << 20;
constexpr std::chrono::minutes kSenderCapTime{1};

}  // namespace

SenderPool::SenderPool(UpstreamClient& client) : client_(client) {}

SenderPool::~SenderPool() { Stop(); }

void SenderPool::Stop() {
  std::map<BrokerId, std::list<Slot>> stopped;  // outlives the lock, which their threads take
  const MutexLock lock(mutex_);
  is_stopped_ = true;
  leases_.clear();
  caps_.clear();
  stopped.swap(slots_);
}

bool SenderPool::Enqueue(BrokerId leader, const PassedWritePtr& write) {
  const PassedBatch& batch = write->batch();
  const MutexLock lock(mutex_);
  if (is_stopped_ || queued_bytes_ >= kPoolBytesQueuedMax) return false;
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

bool SenderPool::HandOver(BrokerId leader, Slot& refused) {
  const MutexLock lock(mutex_);
  if (is_stopped_) return false;
  std::vector<Slot*> usable;
  for (const auto state : {ProduceSender::State::kConnecting, ProduceSender::State::kOpen}) {
    for (Slot& slot : slots_[leader]) {
      if (&slot == &refused || slot.sender->state() != state) continue;
      std::erase(usable, &slot);  // it may just have connected
      usable.insert(usable.begin(), &slot);
    }
  }
  if (usable.empty()) {
    RemoveCap(leader);
    return false;
  }
  // A quarter is closed, which leaves room for fetches and lookups.
  const std::size_t kept = usable.size() - usable.size() / 4;
  for (std::size_t i = 0; i < usable.size(); ++i) usable[i]->sender->SetSurplus(i >= kept);
  usable.resize(kept);
  LOG_EVERY_T(WARNING, 600) << "upstream: cannot open another connection, so producers share the "
                               "others; check upstream's connection limits broker="
                            << leader;
  caps_[leader] = {std::move(usable), Clock::System().Now() + kSenderCapTime};
  Slot* const target = ChooseWithin(caps_[leader], hand_overs_++);
  refused.sender->MoveQueueTo(*target->sender);
  for (auto& [key, lease] : leases_) {
    if (lease.slot != &refused || lease.generation != refused.generation) continue;
    lease.slot = target;
    lease.generation = target->generation;
  }
  return true;
}

void SenderPool::RemoveCap(BrokerId leader) {
  caps_.erase(leader);
  for (const Slot& slot : slots_[leader]) slot.sender->SetSurplus(false);
}

SenderPool::Slot* SenderPool::ChooseWithin(const Cap& cap, std::size_t hash) {
  for (Slot* const slot : cap.slots) {
    if (!slot->sender->is_idle()) continue;
    ++slot->generation;
    return slot;
  }
  return cap.slots[hash % cap.slots.size()];
}

// The first idle one, so that those that a burst has left behind can close their connections.
SenderPool::Slot* SenderPool::Choose(BrokerId leader, const PassedBatch& batch) {
  if (const auto cap = caps_.find(leader); cap != caps_.end()) {
    if (Clock::System().Now() < cap->second.until)
      return ChooseWithin(cap->second, batch.connection);
    RemoveCap(leader);
  }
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
  std::list<Slot> added(1);  // so that an exception leaves no empty slot
  Slot* const slot = &added.front();
  slot->sender = std::make_unique<ProduceSender>(
      client_, leader, queued_bytes_, [this, leader, slot] { return HandOver(leader, *slot); });
  slots.splice(slots.end(), added);
  return slot;
}

void SenderPool::ForgetFinishedLeases() {
  if (leases_.size() < 2 * std::max(leases_kept_, kProduceSendersMax)) return;
  std::erase_if(leases_, [](const auto& entry) { return entry.second.last_write.expired(); });
  leases_kept_ = leases_.size();
}

}  // namespace gneiss::server
