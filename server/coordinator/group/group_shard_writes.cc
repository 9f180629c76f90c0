// SPDX-License-Identifier: Apache-2.0

// What the groups of a shard have to say to the log. GroupWriter brings it there.

#include <algorithm>
#include <iterator>
#include <utility>

#include "server/coordinator/group/group_shard.h"
#include "server/coordinator/group/rebalance_log.h"
#include "server/coordinator/runtime/coordinator_log.h"

namespace gneiss::server {

// Writes the changes; `done` runs when they, and all that the group had to write before, are
// durable or refused.
void GroupShard::WriteChanges(const std::string& name, Group& group, ConsumerGroupActions actions,
                              Answer<ErrorCode> done, Deliveries& out) {
  if (const ConsumerGroup* consumer = group.consumer()) LogRebalance(name, *consumer, actions);
  SetWake(name, group, actions.next_deadline);
  if (!actions.resolve.empty()) {
    Resolve(name, group.incarnation, std::move(actions.resolve), std::move(actions.sees));
  }
  if (!actions.changes.empty()) writer_.Note(name, {.consumer = std::move(actions.changes)});
  writer_.TellWhenDurable(name, std::move(done), out);
}

// What the log is to say of these facts, of whoever has the name now.
EncodedChanges GroupShard::EncodeFacts(const std::string& name, const GroupFacts& facts) const {
  const Group* const group = Find(name);
  const std::size_t record_bytes_max = journal_.record_bytes_max();
  const ClassicGroup* const classic = group != nullptr ? group->classic() : nullptr;
  std::vector<CoordinatorRecord> records;
  // What cannot be written never was.
  const auto add = [&](Result<CoordinatorRecord> record) {
    const bool fits = record.has_value() && record->size() <= record_bytes_max;
    if (fits) records.push_back(std::move(*record));
  };
  for (const TopicPartition& tp : facts.offsets) {
    if (group != nullptr && group->offsets.IsBeingWritten(tp)) continue;  // that write decides
    // Written anew it would be later than what the transaction is to bring.
    if (group != nullptr && group->offsets.HasPending(tp)) continue;
    const CommittedOffset* const offset =
        group != nullptr ? group->offsets.Find(tp.topic, tp.partition) : nullptr;
    add(offset != nullptr ? OffsetRecord(name, tp, *offset) : OffsetTombstone(name, tp));
  }
  if (facts.classic && classic == nullptr) add(GroupTombstone(name));
  EncodedChanges encoded = EncodeChanges(name, group != nullptr ? group->consumer() : nullptr,
                                         facts.consumer, record_bytes_max);
  std::ranges::move(encoded.records, std::back_inserter(records));
  // A group that is rebalancing writes itself when it has come to an end.
  const bool is_settled = classic != nullptr && (classic->phase() == GroupPhase::kEmpty ||
                                                 classic->phase() == GroupPhase::kStable);
  if (facts.classic && is_settled) add(GroupRecord(name, classic->Snapshot()));
  encoded.records = std::move(records);
  return encoded;
}

void GroupShard::WriteSnapshot(const std::string& name, Group& group, GroupPersist persist,
                               Deliveries& out) {
  Result<CoordinatorRecord> record = GroupRecord(name, persist.snapshot);
  if (!record.has_value()) {
    const ErrorCode error = CoordinatorWriteError(record.error().code);
    Apply(name, group, group.classic()->Persisted(persist.reason, error, Now()), out);
    return;
  }
  writer_.WriteSnapshot(
      name, std::move(*record),
      [this, name, incarnation = group.incarnation, kind_changes = group.kind_changes,
       reason = std::move(persist.reason)](ErrorCode error, Deliveries& later) REQUIRES(mutex_) {
        Group* const written = Find(name, incarnation);
        // Else it was deleted, or became one of the other kind, meanwhile.
        if (written == nullptr || written->kind_changes != kind_changes) return;
        const bool is_assignment = reason.kind == PersistReason::Kind::kAssignment;
        if (is_assignment && error == ErrorCode::kNone) ++counters_.rebalances;
        Apply(name, *written, written->classic()->Persisted(reason, error, Now()), later);
      });
}

// The way back for what the log answers.
GroupWriter::Shard::UnderMutex GroupShard::UnderMutex() {
  return [self = shared_from_this()](std::move_only_function<void(Deliveries&)> work) {
    Deliveries deliveries;
    {
      const MutexLock lock(self->mutex_);
      work(deliveries);
    }
    self->Deliver(std::move(deliveries));
  };
}

}  // namespace gneiss::server
