// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/link_session.h"

#include <algorithm>
#include <utility>

#include "server/base/fetch_epoch.h"

namespace gneiss::server {

LinkSession::Entry& LinkSession::Touch(const PartitionKey& key) {
  Entry& entry = entries_[key];
  if (!std::exchange(entry.changed, true)) changed_.push_back(key);
  return entry;
}

void LinkSession::Want(const PartitionKey& key, const Wanted& wanted) {
  Entry& entry = Touch(key);
  if (!entry.wanted) ++wanted_;
  entry.wanted = wanted;
}

void LinkSession::Unwant(const PartitionKey& key) {
  const auto found = entries_.find(key);
  if (found == entries_.end() || !found->second.wanted) return;
  Touch(key).wanted.reset();
  --wanted_;
}

std::optional<Offset> LinkSession::OffsetOf(const PartitionKey& key) const {
  const auto found = entries_.find(key);
  if (found == entries_.end() || !found->second.wanted) return std::nullopt;
  return found->second.wanted->position.offset;
}

void LinkSession::Shipped(const PartitionKey& key, Offset end) { Touch(key).shipped_to = end; }

void LinkSession::Written(const PartitionKey& key, const FollowerState::Position& position) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return;
  Entry& entry = found->second;
  if (!entry.told || entry.shipped_to == kNoOffset || entry.shipped_to != position.offset) return;
  entry.shipped_to = kNoOffset;
  entry.told->position.offset = position.offset;
  entry.told->position.last_epoch = position.last_epoch;
}

// The high watermark is what the leader has told, which it remembers.
bool LinkSession::MustTell(const Entry& entry) {
  if (!entry.told || entry.shipped_to != kNoOffset) return true;
  const FollowerState::Position& told = entry.told->position;
  const FollowerState::Position& wanted = entry.wanted->position;
  return entry.told->leader_epoch != entry.wanted->leader_epoch || told.offset != wanted.offset ||
         told.last_epoch != wanted.last_epoch || told.log_start != wanted.log_start;
}

LinkSession::Request LinkSession::Next() {
  Request request{.id = id_,
                  .epoch = epoch_,
                  .answer_lost = std::exchange(answer_lost_, false),
                  .named = {},
                  .forgotten = {}};
  for (const PartitionKey& key : changed_) {
    const auto found = entries_.find(key);
    Entry& entry = found->second;
    entry.changed = false;
    if (!entry.wanted) {
      if (entry.told) request.forgotten.push_back(key);
      Remove(found);
    } else if (MustTell(entry)) {
      if (entry.slot == 0) entry.slot = GiveSlot(found->first);
      entry.told = entry.wanted;
      entry.shipped_to = kNoOffset;
      request.named.push_back({key, entry.slot, *entry.wanted});
    }
  }
  changed_.clear();
  // Topic by topic: the leader need not look each up again and again.
  std::ranges::sort(request.named, {}, &Named::key);
  std::ranges::sort(request.forgotten);
  epoch_ = NextFetchEpoch(epoch_);
  return request;
}

// `key` is that of the entry itself, which stays where it is.
std::uint32_t LinkSession::GiveSlot(const PartitionKey& key) {
  if (free_slots_.empty()) {
    slots_.push_back(&key);
    return static_cast<std::uint32_t>(slots_.size());
  }
  const std::uint32_t slot = free_slots_.back();
  free_slots_.pop_back();
  slots_[slot - 1] = &key;
  return slot;
}

void LinkSession::Remove(Entries::iterator entry) {
  if (const std::uint32_t slot = entry->second.slot; slot != 0) {
    slots_[slot - 1] = nullptr;
    free_slots_.push_back(slot);
  }
  entries_.erase(entry);
}

const PartitionKey* LinkSession::Find(std::uint32_t slot) const {
  return slot == 0 || slot > slots_.size() ? nullptr : slots_[slot - 1];
}

bool LinkSession::Answered(protocol::ErrorCode error, std::int32_t id) {
  if (error != protocol::ErrorCode::kNone) {
    // The session is gone with the leader's restart, or had to make room for others.
    Lost();
    id_ = 0;
    return false;
  }
  if (id != id_ || id_ == 0) {
    id_ = id;
    if (id_ == 0) Lost();  // the leader keeps none for us, so each request names all
  }
  return true;
}

void LinkSession::Lost() {
  epoch_ = 0;  // with the old id: the leader closes what is left of it
  answer_lost_ = false;
  for (auto& [key, entry] : entries_) {
    entry.told.reset();
    entry.shipped_to = kNoOffset;
    if (!std::exchange(entry.changed, true)) changed_.push_back(key);
  }
}

}  // namespace gneiss::server
