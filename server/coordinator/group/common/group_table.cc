// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/common/group_table.h"

#include <algorithm>
#include <iterator>

#include "server/coordinator/group/common/group_memory.h"

namespace gneiss::server {
namespace {

// Groups that are ticked before the mutex is given up once: after a restart thousands of sessions
// may end at one moment.
constexpr int kGroupsPerTurn = 64;

// The current offsets of these partitions, or tombstones.
EncodedChanges EncodeOffsets(const std::string& name, const GroupEntry* group,
                             const std::set<TopicPartition>& partitions,
                             const GroupJournal& journal) {
  EncodedChanges encoded;
  for (const TopicPartition& tp : partitions) {
    if (group != nullptr && group->offsets.IsBeingWritten(tp)) continue;  // that write decides
    // A rewritten offset would supersede that of the open transaction.
    if (group != nullptr && group->offsets.HasPending(tp)) continue;
    const std::optional<CommittedOffset> offset =
        group != nullptr ? group->offsets.Find(tp.topic, tp.partition) : std::nullopt;
    AddIfFits(offset ? OffsetRecord(name, tp, *offset) : OffsetTombstone(name, tp), journal,
              encoded);
  }
  return encoded;
}

}  // namespace

GroupTable::GroupTable(GroupJournal& journal, Clock& clock, std::function<MutexPtr()> share_mutex)
    : journal_(journal),
      clock_(clock),
      share_mutex_(std::move(share_mutex)),
      writer_(journal, {.encode = std::bind_front(&GroupTable::Encode, this),
                        .under_mutex = [this] { return UnderMutex(); }}) {}

// --- groups ---

ClassicProtocol& GroupTable::ClassicProtocolOf(const std::string& name) {
  const GroupEntry* const group = Find(name);
  ClassicProtocol* const own = group != nullptr ? group->type->classic_protocol() : nullptr;
  return own != nullptr ? *own : *types_.front()->classic_protocol();
}

GroupEntry* GroupTable::Find(const std::string& name) {
  const auto found = entries_.find(name);
  return found == entries_.end() ? nullptr : &found->second;
}

const GroupEntry* GroupTable::Find(const std::string& name) const {
  const auto found = entries_.find(name);
  return found == entries_.end() ? nullptr : &found->second;
}

GroupEntry* GroupTable::Find(const std::string& name, std::uint64_t incarnation) {
  GroupEntry* found = Find(name);
  return found != nullptr && found->incarnation == incarnation ? found : nullptr;
}

GroupEntry* GroupTable::FindEvenIfDeleting(const std::string& name, std::uint64_t incarnation) {
  const auto found = deleting_.find(incarnation);
  return found == deleting_.end() ? Find(name, incarnation) : &found->second;
}

GroupEntry& GroupTable::Put(const std::string& name, GroupType& owner,
                            std::unique_ptr<GroupState> state) {
  GroupEntry& group = entries_[name];
  if (group.state == nullptr) {
    group.name = name;
    group.incarnation = ++incarnations_;
  } else {
    writer_.Note(name, {.records = group.state->RecordKeys()});
    ++group.type_changes;
  }
  group.type = &owner;
  group.state = std::move(state);
  MeasureGroup(group);
  return group;
}

GroupEntry& GroupTable::Restore(const std::string& name, ReplayedGroup replayed) {
  std::unique_ptr<GroupState> state;
  std::size_t index = types_.size();
  while (state == nullptr) state = types_.at(--index)->Restore(name, replayed);
  GroupEntry& group = Put(name, *types_[index], std::move(state));
  group.offsets = std::move(replayed.offsets);
  ScheduleTick(group, group.state->next_deadline());
  return group;
}

void GroupTable::Delete(GroupEntry& group, Responder<ErrorCode> done) {
  const std::string name = group.name;
  GroupFacts facts{.records = group.state->RecordKeys()};
  for (TopicPartition& tp : group.offsets.Partitions()) facts.offsets.insert(std::move(tp));
  if (group.wake) deadlines_.erase({*group.wake, name});
  group.wake.reset();
  const std::uint64_t incarnation = group.incarnation;
  deleting_.emplace(incarnation, std::move(group));
  entries_.erase(name);
  writer_.Note(name, std::move(facts));
  writer_.WriteRemoval(name, std::move(done),
                       [this, name, incarnation](ErrorCode error, bool is_last) {
                         auto removed = deleting_.extract(incarnation);
                         if (!is_last || error == ErrorCode::kNone || Find(name) != nullptr) return;
                         GroupEntry& restored =
                             entries_.try_emplace(name, std::move(removed.mapped())).first->second;
                         ScheduleTick(restored, restored.state->next_deadline());
                       });
}

void GroupType::Delete(GroupTable& groups, GroupEntry& group, Responder<ErrorCode> respond,
                       Deliveries&) {
  groups.Delete(group, std::move(respond));
}

void GroupTable::Close(ErrorCode error, Deliveries& out) {
  for (auto& [name, group] : entries_) group.type->FailParked(group, error, out);
  writer_.Close(error, out);
  entries_.clear();
  deleting_.clear();
  deadlines_.clear();
  if (alarm_ != nullptr) alarm_->Cancel();
}

// --- timers ---

bool GroupTable::TickSome(Deliveries& out) {
  alarm_time_.reset();
  const Instant now = Now();
  for (int turns = 0; !deadlines_.empty(); ++turns) {
    const auto& [deadline, earliest] = *deadlines_.begin();
    if (deadline > now.steady) {
      alarm_time_ = deadline;
      if (alarm_ != nullptr) alarm_->WakeAt(deadline);
      return false;
    }
    if (turns == kGroupsPerTurn) return true;
    const std::string name = earliest;
    deadlines_.erase(deadlines_.begin());
    GroupEntry* group = Find(name);
    if (group == nullptr) continue;
    group->wake.reset();
    group->type->Tick(*group, out);
  }
  return false;
}

void GroupTable::ScheduleTick(GroupEntry& group, std::optional<TimePoint> deadline) {
  if (!deadline || (group.wake && *group.wake <= *deadline)) return;
  if (group.wake) deadlines_.erase({*group.wake, group.name});
  group.wake = deadline;
  deadlines_.emplace(*deadline, group.name);
  if (alarm_time_ && *alarm_time_ <= *deadline) return;
  alarm_time_ = deadline;
  if (alarm_ != nullptr) alarm_->WakeAt(*deadline);
}

// --- writes ---

// The tombstones of the group's former types precede the records of its current one.
EncodedChanges GroupTable::Encode(const std::string& name, const GroupFacts& facts) const {
  const GroupEntry* const group = Find(name);
  const GroupType* const current = group != nullptr ? group->type : nullptr;
  EncodedChanges encoded = EncodeOffsets(name, group, facts.offsets, journal_);
  const auto add = [&](const GroupType& owner) {
    EncodedChanges part = owner.Encode(name, facts.records);
    std::ranges::move(part.records, std::back_inserter(encoded.records));
    encoded.is_whole = encoded.is_whole && part.is_whole;
  };
  for (const auto& other : types_) {
    if (other.get() != current) add(*other);
  }
  if (current != nullptr) add(*current);
  return encoded;
}

GroupWriter::Shard::UnderMutex GroupTable::UnderMutex() const {
  return [this, mutex = ShareMutex()](std::move_only_function<void(Deliveries&)> work) {
    Deliveries deliveries;
    {
      const MutexLock lock(*mutex);
      work(deliveries);
    }
    AppendAndDeliver(journal_, std::move(deliveries));
  };
}

void AppendAndDeliver(GroupJournal& journal, Deliveries deliveries) {
  journal.Drain();
  for (auto& deliver : deliveries) deliver();
}

void AddIfFits(Result<CoordinatorRecord> record, const GroupJournal& journal,
               EncodedChanges& encoded) {
  if (record.has_value() && record->size() <= journal.record_bytes_max()) {
    encoded.records.push_back(std::move(*record));
  }
}

}  // namespace gneiss::server
