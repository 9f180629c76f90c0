// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "protocol/base/ids.h"
#include "server/base/error_mapping.h"
#include "server/coordinator/group/records/group_record_key.h"

namespace gneiss::server {

// Facts that the log may not have as they are now: what they are about, not what they say.
struct GroupFacts {
  GroupRecordKeys records{};
  std::set<TopicPartition> offsets{};

  bool empty() const { return records.empty() && offsets.empty(); }
  void Add(GroupFacts other);
};

// GroupBacklog is what is still to be written under the name of a group, and who waits for it. One
// write is on its way at a time, and what comes meanwhile goes together with the next: each fact is
// written about once, however many members start at one moment.
//
// What a fact says is asked when its write begins. So a write that failed loses nothing, and what
// has gone meanwhile gets its tombstone, also if a group of the other kind, or a new one, has taken
// the name.
// Threads: under the mutex of the group's shard.
class GroupBacklog {
 public:
  using Done = std::move_only_function<void(ErrorCode)>;
  struct Write {
    GroupFacts facts;
    std::vector<Done> waiting;  // to be told how it ended
    bool is_whole = true;       // what no record can hold is left out
  };
  using WritePtr = std::shared_ptr<Write>;

  void Note(GroupFacts facts) { due_.facts.Add(std::move(facts)); }
  // Takes `done`, which waits for all that was noted until now; false if there is nothing to wait
  // for.
  [[nodiscard]] bool Wait(Done& done);

  bool IsIdle() const { return due_.facts.empty() && on_its_way_ == nullptr; }
  bool IsOnItsWay(const WritePtr& write) const { return on_its_way_ == write; }
  // What BeginAtOnce would write.
  GroupFacts Unwritten() const;

  // What is due, as the write that is now on its way. Null if there is one, or nothing is due.
  WritePtr Begin();
  // The same for whoever cannot wait: behind the write that is on its way, which it replaces. All
  // that may not be durable is in it, and all who wait are told by it.
  WritePtr BeginAtOnce();
  // Whoever waits for the write is the caller's to tell. False, and no effect, if it was replaced.
  bool End(const WritePtr& write, ErrorCode error);
  // Whether the next write is to begin now that one has ended. Nobody waits for what was refused
  // before: a log that refuses is left alone until somebody does.
  bool is_awaited() const { return !due_.waiting.empty(); }

  // Everybody who waits.
  std::vector<Done> TakeWaiting();

 private:
  Write due_;
  WritePtr on_its_way_;
};

}  // namespace gneiss::server
