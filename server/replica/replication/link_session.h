// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <unordered_map>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"
#include "protocol/error_codes.h"
#include "server/replica/replication/follower_state.h"

namespace gneiss::server {

struct PartitionKey {
  Uuid topic_id;
  PartitionId partition;

  auto operator<=>(const PartitionKey&) const = default;
};

struct PartitionKeyHash {
  std::size_t operator()(const PartitionKey& key) const noexcept {
    return std::hash<Uuid>()(key.topic_id) * 31 + std::hash<PartitionId>()(key.partition);
  }
};

// LinkSession is a follower's side of its fetch session at one leader (KIP-227): it knows what the
// leader remembers of each partition, so that a request names only those that have changed. A
// partition without news costs nothing, however many there are.
// Pure. Threads: one at a time.
class LinkSession {
 public:
  struct Wanted {
    LeaderEpoch leader_epoch;
    FollowerState::Position position;
  };

  // From the next request on the partition is fetched from there, or not at all.
  void Want(const PartitionKey& key, const Wanted& wanted);
  void Unwant(const PartitionKey& key);
  std::size_t wanted() const { return wanted_; }
  bool Wants(const PartitionKey& key) const { return OffsetOf(key).has_value(); }
  std::optional<Offset> OffsetOf(const PartitionKey& key) const;  // from where it is fetched

  struct Named {
    PartitionKey key;
    std::uint32_t slot = 0;  // a short name for it, from 1 on, as long as it is in the session
    Wanted wanted;
  };
  // What a request says.
  struct Request {
    std::int32_t id = 0;
    std::int32_t epoch = 0;  // 0 asks for a session
    bool answer_lost = false;
    std::vector<Named> named;  // both by topic
    std::vector<PartitionKey> forgotten;
  };
  // The next one; then comes Answered, GivenUp or Lost.
  Request Next();

  // Whether the leader has answered for the partitions. If not, it does not know the session any
  // more, and the next request begins a new one.
  bool Answered(protocol::ErrorCode error, std::int32_t id);
  // The request was given up while it waited for news. A leader that serves FetchWriteBatches has
  // taken it in by then and tells again what its answer had, so the session goes on.
  void GivenUp() { answer_lost_ = true; }
  // Nobody knows what the leader has made of the last request: the next one begins anew.
  void Lost();

  // For FetchWriteBatches, where the leader takes all that its answer had for written unless the
  // next request says otherwise. What is Shipped and not Written by then is named, or forgotten.
  void Shipped(const PartitionKey& key, Offset end);
  void Written(const PartitionKey& key, const FollowerState::Position& position);

  // The partition of this slot, or null.
  const PartitionKey* Find(std::uint32_t slot) const;

 private:
  struct Entry {
    std::optional<Wanted> wanted;
    std::optional<Wanted> told;     // what the leader's session has
    Offset shipped_to = kNoOffset;  // from where the leader would go on by itself
    std::uint32_t slot = 0;         // 0: it has none
    bool changed = false;           // is in changed_
  };
  using Entries = std::unordered_map<PartitionKey, Entry, PartitionKeyHash>;

  Entry& Touch(const PartitionKey& key);
  static bool MustTell(const Entry& entry);
  std::uint32_t GiveSlot(const PartitionKey& key);
  void Remove(Entries::iterator entry);

  Entries entries_;
  std::vector<PartitionKey> changed_;
  std::vector<const PartitionKey*> slots_;  // the first is slot 1; null: it is free
  std::vector<std::uint32_t> free_slots_;
  std::size_t wanted_ = 0;
  std::int32_t id_ = 0;
  std::int32_t epoch_ = 0;  // of the next request; 0 asks for a session
  bool answer_lost_ = false;
};

}  // namespace gneiss::server
