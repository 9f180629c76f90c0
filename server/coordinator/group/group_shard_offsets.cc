// SPDX-License-Identifier: Apache-2.0

// The offsets of a shard's groups: committed, fetched, deleted and expired.

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

#include <glog/logging.h>

#include "server/coordinator/group/group_shard.h"
#include "server/coordinator/runtime/java_string.h"

namespace gneiss::server {
namespace {

// A client may ask for any number of milliseconds.
TimestampMs ExpireTime(TimestampMs now, std::chrono::milliseconds retention) {
  constexpr TimestampMs kMax = std::numeric_limits<TimestampMs>::max();
  return retention.count() > kMax - now ? kMax : now + retention.count();
}

// The smallest record of an offset: its frame, an empty name of a group and one letter of a topic.
constexpr std::size_t kOffsetRecordBytesMin = 40;
constexpr std::size_t kFewOffsets = 1000;

}  // namespace

// A commit on its way to the log.
struct GroupShard::CommitWrite {
  std::string group;
  std::uint64_t incarnation = 0;
  std::vector<ErrorCode> codes;  // one per item that was asked for
  // What is written: the index of the item, where, and what.
  struct Written {
    std::size_t index;
    TopicPartition tp;
    CommittedOffset offset;
  };
  std::vector<Written> offsets;
  std::vector<CoordinatorRecord> records;
  std::optional<CommitTransaction> transaction;
  Answer<std::vector<ErrorCode>> answer;
};

void GroupShard::Commit(const std::string& group, CommitRequest request,
                        Answer<std::vector<ErrorCode>> answer) {
  CommitWrite write;
  write.group = group;
  write.codes.assign(request.items.size(), ErrorCode::kNone);
  write.transaction = request.transaction;
  write.answer = std::move(answer);
  // More than a batch can hold is refused in the end: the other groups need not wait for it.
  if (request.items.size() > kFewOffsets &&
      request.items.size() * kOffsetRecordBytesMin > journal_.batch_bytes_max()) {
    std::ranges::fill(write.codes, ErrorCode::kInvalidCommitOffsetSize);
    write.answer(std::move(write.codes));
    return;
  }
  const auto enqueue = [&] {
    const MutexLock lock(mutex_);
    BeginCommit(group, request, write);
    if (write.records.empty()) return false;
    std::vector<CoordinatorRecord> records = std::move(write.records);
    writer_.WriteCommit(
        group, std::move(records), request.transaction,
        [self = shared_from_this(), write = std::move(write)](
            const Result<Offset>& written) mutable { self->EndCommit(std::move(write), written); });
    return true;
  };
  if (enqueue()) {
    journal_.Drain();
  } else {
    write.answer(std::move(write.codes));
  }
}

// Fills `write` with the codes of what is refused and the records of the rest.
void GroupShard::BeginCommit(const std::string& name, const CommitRequest& request,
                             CommitWrite& write) {
  ErrorCode error = CheckServing();
  Group* group = error == ErrorCode::kNone ? Find(name) : nullptr;
  if (error == ErrorCode::kNone && group == nullptr) {
    // Without a generation it is a consumer that assigns itself: its group only keeps offsets.
    if (request.caller.generation < 0) {
      group = &Create(name, ClassicGroup(settings_.group, Now()));
    } else {
      error = request.unknown_group;
    }
  }
  const Instant now = Now();
  if (group != nullptr) {
    ClassicGroup* classic = group->classic();
    if (classic == nullptr) {
      error = group->consumer()->CheckCommit(request);
    } else {
      error = request.transaction ? classic->CheckTransactionalCommit(request.caller)
                                  : classic->CheckCommit(request.caller, now);
    }
  }
  if (error != ErrorCode::kNone) {
    std::ranges::fill(write.codes, error);
    return;
  }
  write.incarnation = group->incarnation;
  for (std::size_t i = 0; i < request.items.size(); ++i) {
    const CommitItem& item = request.items[i];
    if (JavaLength(item.metadata) > static_cast<std::size_t>(settings_.offset_metadata_max)) {
      write.codes[i] = ErrorCode::kOffsetMetadataTooLarge;
      continue;
    }
    CommittedOffset offset{.offset = item.offset,
                           .leader_epoch = item.leader_epoch,
                           .metadata = item.metadata,
                           .commit_time = now.wall_ms,
                           .expire_time = request.retention
                                              ? ExpireTime(now.wall_ms, *request.retention)
                                              : kNoTimestamp,
                           .topic_id = item.topic_id};
    Result<CoordinatorRecord> record = OffsetRecord(name, item.tp, offset);
    if (!record.has_value()) {
      write.codes[i] = OffsetWriteError(record.error().code);
      continue;
    }
    group->offsets.BeginWrite(item.tp);
    write.records.push_back(std::move(*record));
    write.offsets.push_back({i, item.tp, std::move(offset)});
  }
}

void GroupShard::EndCommit(CommitWrite write, const Result<Offset>& first) {
  const ErrorCode error = first ? ErrorCode::kNone : OffsetWriteError(first.error().code);
  {
    const MutexLock lock(mutex_);
    if (error == ErrorCode::kNone) counters_.offsets_committed += write.offsets.size();
    // A group that was deleted meanwhile has tombstones behind this write.
    Group* group = FindEvenIfRemoved(write.group, write.incarnation);
    const bool is_leaving = leaving_.contains(write.incarnation);
    Offset written_at = first.value_or(kNoOffset);
    for (CommitWrite::Written& written : write.offsets) {
      write.codes[written.index] = error;
      if (group == nullptr) continue;
      if (first && write.transaction) {
        const ProducerId producer = write.transaction->producer_id;
        group->offsets.SetPending(written.tp, producer, std::move(written.offset), written_at);
        transactions_[producer].insert(write.group);
      } else if (first) {
        group->offsets.Set(written.tp, std::move(written.offset), written_at);
      }
      ++written_at;
      group->offsets.EndWrite(written.tp);
      // It may be in the log all the same, or have kept something else from being written. What is
      // part of a transaction ends with that.
      const bool is_due = !first && !is_leaving && !write.transaction;
      if (is_due) writer_.Note(write.group, {.offsets = {written.tp}});
    }
  }
  write.answer(std::move(write.codes));
}

void GroupShard::EndTransaction(ProducerId producer, TransactionEnd end) {
  const MutexLock lock(mutex_);
  if (mode_ == Mode::kLoading) {
    ended_while_loading_.emplace_back(producer, end);
  } else {
    FinishTransaction(producer, end);
  }
}

void GroupShard::FinishTransaction(ProducerId producer, TransactionEnd end) {
  const auto finish = [producer, end](OffsetStore& offsets) {
    if (end == TransactionEnd::kCommit) {
      offsets.CommitTransaction(producer);
    } else {
      offsets.AbortTransaction(producer);
    }
  };
  const auto groups = transactions_.extract(producer);
  if (groups.empty()) return;
  for (const std::string& name : groups.mapped()) {
    if (Group* const group = Find(name)) finish(group->offsets);
  }
  for (auto& [incarnation, group] : leaving_) finish(group.offsets);  // it may come back
}

ErrorCode GroupShard::CheckReader(const Group* group, const OffsetReader& reader) {
  const bool is_consumer = group != nullptr && group->consumer() != nullptr;
  return is_consumer ? group->consumer()->CheckFetch(reader) : ErrorCode::kNone;
}

FetchedOffsets GroupShard::Fetch(const std::string& group,
                                 const std::vector<TopicPartition>& wanted,
                                 const OffsetReader& reader) const {
  FetchedOffsets fetched;
  const MutexLock lock(mutex_);
  fetched.error = CheckServing();
  if (fetched.error != ErrorCode::kNone) return fetched;
  const Group* found = Find(group);
  fetched.error = CheckReader(found, reader);
  if (fetched.error != ErrorCode::kNone) return fetched;
  for (const TopicPartition& tp : wanted) {
    FetchedOffset& one = fetched.offsets.emplace_back(FetchedOffset{.tp = tp});
    if (found == nullptr) continue;
    one.is_unstable = reader.wants_stable && found->offsets.HasPending(tp);
    const CommittedOffset* offset = found->offsets.Find(tp.topic, tp.partition);
    if (offset != nullptr) one.offset = *offset;
  }
  return fetched;
}

FetchedOffsets GroupShard::FetchAll(const std::string& group, const OffsetReader& reader) const {
  FetchedOffsets fetched;
  const MutexLock lock(mutex_);
  fetched.error = CheckServing();
  const Group* found = fetched.error == ErrorCode::kNone ? Find(group) : nullptr;
  if (found == nullptr) return fetched;
  fetched.error = CheckReader(found, reader);
  if (fetched.error != ErrorCode::kNone) return fetched;
  found->offsets.ForEach(
      [&](const std::string& topic, PartitionId partition, const CommittedOffset& offset) {
        FetchedOffset& one =
            fetched.offsets.emplace_back(FetchedOffset{.tp = {topic, partition}, .offset = offset});
        one.is_unstable = reader.wants_stable && found->offsets.HasPending(one.tp);
      });
  return fetched;
}

void GroupShard::DeleteOffsets(const std::string& group,
                               const std::vector<TopicPartition>& partitions,
                               Answer<OffsetDeleteResult> answer) {
  OffsetDeleteResult result;
  const auto enqueue = [&] {
    const MutexLock lock(mutex_);
    result.error = CheckServing();
    Group* found = result.error == ErrorCode::kNone ? Find(group) : nullptr;
    if (found != nullptr) {
      const ClassicGroup* classic = found->classic();
      if (classic != nullptr) result.error = classic->CheckOffsetDelete();
    } else if (result.error == ErrorCode::kNone) {
      result.error = ErrorCode::kGroupIdNotFound;
    }
    std::vector<TopicPartition> deleted;
    for (const TopicPartition& tp : partitions) {
      if (result.error != ErrorCode::kNone) break;
      const bool subscribed = std::visit(
          [&tp](const auto& state) { return state.IsSubscribedTo(tp.topic); }, found->state);
      result.partitions.push_back(subscribed ? ErrorCode::kGroupSubscribedToTopic
                                             : ErrorCode::kNone);
      if (!subscribed && found->offsets.Has(tp)) deleted.push_back(tp);
    }
    if (deleted.empty()) return false;
    WriteTombstones(
        group, *found, deleted,
        [result = std::move(result), answer = std::move(answer)](ErrorCode error) mutable {
          if (error != ErrorCode::kNone) result = {.error = error, .partitions = {}};
          answer(std::move(result));
        });
    return true;
  };
  if (enqueue()) {
    journal_.Drain();
  } else {
    answer(std::move(result));
  }
}

// `done` runs when all of them are written, or refused. Without partitions nothing is written and
// `done` does not run.
void GroupShard::WriteTombstones(const std::string& name, Group& group,
                                 const std::vector<TopicPartition>& partitions,
                                 Answer<ErrorCode> done) {
  if (partitions.empty()) return;
  std::vector<CoordinatorRecord> records;
  for (const TopicPartition& tp : partitions) {
    // What is in the store has been written once, so its key can be written.
    records.push_back(OffsetTombstone(name, tp).value());
    group.offsets.BeginWrite(tp);
  }
  writer_.Append(name, std::move(records),
                 [self = shared_from_this(), name, incarnation = group.incarnation, partitions,
                  done = std::move(done)](ErrorCode error) mutable {
                   self->EndTombstones(name, incarnation, partitions, error);
                   done(error);
                 });
}

void GroupShard::EndTombstones(const std::string& name, std::uint64_t incarnation,
                               const std::vector<TopicPartition>& partitions, ErrorCode error) {
  const MutexLock lock(mutex_);
  Group* group = FindEvenIfRemoved(name, incarnation);
  if (group == nullptr) return;  // its own tombstones came behind these
  for (const TopicPartition& tp : partitions) {
    if (error == ErrorCode::kNone) group->offsets.Erase(tp);
    group->offsets.EndWrite(tp);
  }
  if (error == ErrorCode::kNone || leaving_.contains(incarnation)) return;
  // Some may have been written all the same.
  writer_.Note(name, {.offsets = {partitions.begin(), partitions.end()}});
}

void GroupShard::DeleteGroup(const std::string& group, Answer<ErrorCode> answer) {
  const auto remove = [&] {
    const MutexLock lock(mutex_);
    ErrorCode error = CheckServing();
    const Group* found = error == ErrorCode::kNone ? Find(group) : nullptr;
    if (found != nullptr) {
      error = std::visit([](const auto& state) { return state.CheckDelete(); }, found->state);
    } else if (error == ErrorCode::kNone) {
      error = ErrorCode::kGroupIdNotFound;
    }
    if (error == ErrorCode::kNone) Remove(group, std::move(answer));
    return error;
  };
  if (const ErrorCode error = remove(); error != ErrorCode::kNone) {
    answer(error);
  } else {
    journal_.Drain();
  }
}

// All that the log may have of the group, but its offsets.
GroupFacts GroupShard::RecordedFacts(const Group& group) {
  if (const ConsumerGroup* consumer = group.consumer()) {
    return {.consumer = AllKeys(*consumer)};
  }
  return {.classic = true};
}

// Takes the group away at once and writes its tombstones: whoever comes now makes a new one, whose
// records come behind them. If they cannot be written the group comes back.
void GroupShard::Remove(const std::string& name, Answer<ErrorCode> done) {
  Group& group = groups_.at(name);
  GroupFacts facts = RecordedFacts(group);
  for (TopicPartition& tp : group.offsets.Partitions()) facts.offsets.insert(std::move(tp));
  if (group.wake) deadlines_.erase({*group.wake, name});
  group.wake.reset();
  const std::uint64_t incarnation = group.incarnation;
  leaving_.emplace(incarnation, std::move(group));
  groups_.erase(name);
  writer_.Note(name, std::move(facts));
  writer_.WriteRemoval(name, std::move(done),
                       [this, name, incarnation](ErrorCode error, bool is_last) REQUIRES(mutex_) {
                         auto removed = leaving_.extract(incarnation);
                         if (!is_last || error == ErrorCode::kNone || Find(name) != nullptr) return;
                         Group& restored =
                             groups_.try_emplace(name, std::move(removed.mapped())).first->second;
                         SetWake(name, restored, restored.next_deadline());
                       });
}

// --- deleted topics ---

void GroupShard::ForgetTopics(const TopicNameSet& topics) {
  const std::vector<std::string> groups = GroupsThatRead(topics);
  if (groups.empty()) return;
  for (const std::string& name : groups) {
    const MutexLock lock(mutex_);
    Group* group = Find(name);
    if (group == nullptr) continue;
    const std::vector<TopicPartition> forgotten = group->offsets.PartitionsOf(topics);
    // At once: the topic is gone for whoever reads its deletion, and a new one of the same name
    // must not see them. Should the tombstones fail, the next load finds the orphans.
    for (const TopicPartition& tp : forgotten) group->offsets.Erase(tp);
    WriteTombstones(name, *group, forgotten, [](ErrorCode) {});
  }
  journal_.Drain();
}

// A topic may have been deleted while nobody could write tombstones: before a crash, or while this
// shard was loading.
void GroupShard::RemoveOrphans(const IsOrphan& is_orphan) {
  for (const std::string& name : GroupNames()) {
    const MutexLock lock(mutex_);
    Group* group = Find(name);
    if (group == nullptr) continue;
    std::vector<TopicPartition> orphans;
    group->offsets.ForEach(
        [&](const std::string& topic, PartitionId partition, const CommittedOffset& offset) {
          if (is_orphan({topic, partition}, offset)) orphans.push_back({topic, partition});
        });
    for (const TopicPartition& tp : orphans) group->offsets.Erase(tp);
    WriteTombstones(name, *group, orphans, [](ErrorCode) {});
  }
  journal_.Drain();
}

// --- expiry ---

void GroupShard::ExpireOffsets() {
  for (const std::string& name : GroupNames()) {
    const MutexLock lock(mutex_);
    if (mode_ != Mode::kServing) return;
    ExpireOffsetsOf(name);
  }
  journal_.Drain();
}

void GroupShard::ExpireOffsetsOf(const std::string& name) {
  Group* group = Find(name);
  if (group == nullptr) return;
  const OffsetExpiryRule rule =
      std::visit([](const auto& state) { return state.ExpiryRule(); }, group->state);
  const std::vector<TopicPartition> expired =
      group->offsets.Expired(rule, settings_.offsets_retention, clock_.WallMs());
  const ClassicGroup* classic = group->classic();
  const bool somebody_comes = classic != nullptr && classic->membership().has_pending();
  const bool nothing_is_left =
      group->is_empty() && !somebody_comes && expired.size() == group->offsets.size();
  counters_.offsets_expired += expired.size();
  if (nothing_is_left) {
    VLOG(1) << "group expired group=" << name;
    ++counters_.groups_expired;
    Remove(name, [](ErrorCode) {});
  } else {
    WriteTombstones(name, *group, expired, [](ErrorCode) {});
  }
}

}  // namespace gneiss::server
