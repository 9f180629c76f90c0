// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include <glog/logging.h>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "server/coordinator/group/common/group_type.h"
#include "server/coordinator/group/common/group_writer.h"
#include "server/coordinator/runtime/alarm.h"

namespace gneiss::server {

// GroupTable holds the groups of one shard with their timers and pending writes. It knows group
// types only as GroupType and GroupState.
// Threads: under the shard's mutex, except Now.
class GroupTable {
 public:
  // The shard's mutex, as a pointer that keeps the shard alive.
  using MutexPtr = std::shared_ptr<Mutex>;
  using Entries = std::unordered_map<std::string, GroupEntry>;
  using Deleting = std::unordered_map<std::uint64_t, GroupEntry>;  // by incarnation

  GroupTable(GroupJournal& journal, Clock& clock, std::function<MutexPtr()> share_mutex);
  GroupTable(const GroupTable&) = delete;
  GroupTable& operator=(const GroupTable&) = delete;

  // The first type is the default: its Restore accepts every group that no other type claims.
  void AddType(std::unique_ptr<GroupType> added) { types_.push_back(std::move(added)); }
  const std::vector<std::unique_ptr<GroupType>>& types() const { return types_; }
  template <class Type>
  Type& type() const {
    for (const auto& candidate : types_) {
      if (auto* const found = dynamic_cast<Type*>(candidate.get())) return *found;
    }
    LOG(FATAL) << "group type is not registered";
    std::unreachable();
  }
  // That of the group's type, if there is such a group and it has one; else the default type's.
  ClassicProtocol& ClassicProtocolOf(const std::string& name);

  GroupEntry* Find(const std::string& name);
  const GroupEntry* Find(const std::string& name) const;
  GroupEntry* Find(const std::string& name, std::uint64_t incarnation);
  GroupEntry* FindEvenIfDeleting(const std::string& name, std::uint64_t incarnation);
  const Entries& entries() const { return entries_; }
  // Groups whose tombstones are being written. Earlier commits to them may still complete.
  Deleting& deleting() { return deleting_; }

  // Creates the group, or changes its type: the records of its old state then get tombstones.
  GroupEntry& Put(const std::string& name, GroupType& owner, std::unique_ptr<GroupState> state);
  GroupEntry& Restore(const std::string& name, ReplayedGroup replayed);
  // Removes the group at once and writes its tombstones, ahead of the records of any new group of
  // that name. If the write fails, the group is restored.
  void Delete(GroupEntry& group, Responder<ErrorCode> done);
  // Drops all groups and fails the requests that wait.
  void Close(ErrorCode error, Deliveries& out);

  const Clock& clock() const { return clock_; }
  Instant Now() const { return {clock_.Now(), clock_.WallMs()}; }
  void set_alarm(std::unique_ptr<Alarm> alarm) { alarm_ = std::move(alarm); }
  // The group's Tick runs at `deadline` or earlier: a deadline that moves back, as with every
  // heartbeat, is not rescheduled.
  void ScheduleTick(GroupEntry& group, std::optional<TimePoint> deadline);
  // Ticks a bounded number of due groups. True if more are due; otherwise the alarm is set.
  bool TickSome(Deliveries& out);

  // Writes the group's pending changes, and responds when they are durable or have failed.
  template <class T>
  void RespondWhenDurable(const std::string& name, T result, Responder<T> respond,
                          Deliveries& out) {
    writer_.TellWhenDurable(name, RespondAfterWrite(std::move(result), std::move(respond)), out);
  }
  GroupWriter& writer() { return writer_; }
  const GroupJournal& journal() const { return journal_; }
  // For completions on other threads. One that writes or responds needs UnderMutex.
  MutexPtr ShareMutex() const { return share_mutex_(); }
  GroupWriter::Shard::UnderMutex UnderMutex() const;

 private:
  EncodedChanges Encode(const std::string& name, const GroupFacts& facts) const;

  GroupJournal& journal_;
  Clock& clock_;
  const std::function<MutexPtr()> share_mutex_;
  GroupWriter writer_;
  std::vector<std::unique_ptr<GroupType>> types_;
  Entries entries_;
  Deleting deleting_;
  std::uint64_t incarnations_ = 0;
  std::set<std::pair<TimePoint, std::string>> deadlines_;
  std::unique_ptr<Alarm> alarm_;
  std::optional<TimePoint> alarm_time_;  // what the alarm is set to
};

// Appends the queued records, then sends the responses. REQUIRES: the shard's mutex is not held.
void AppendAndDeliver(GroupJournal& journal, Deliveries deliveries);

// Adds the record unless it is invalid or too large, in which case it was never written either.
void AddIfFits(Result<CoordinatorRecord> record, const GroupJournal& journal,
               EncodedChanges& encoded);

}  // namespace gneiss::server
