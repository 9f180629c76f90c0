// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/common/group_offsets.h"

#include <algorithm>
#include <limits>
#include <utility>

#include <glog/logging.h>

#include "server/coordinator/group/common/group_memory.h"
#include "server/coordinator/group/offsets/upstream_group.h"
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

// At the memory limit an offset can still be replaced, unless its metadata becomes much longer.
bool AdmitOffset(const GroupEntry& group, const CommitItem& item) {
  constexpr std::size_t kShortMetadataBytes = 128;
  if (FailoverStateBytes() < StateBytesMax()) return true;
  const std::optional<CommittedOffset> stored =
      group.offsets.Find(item.tp.topic, item.tp.partition);
  if (stored && item.metadata.size() <= stored->metadata.size()) return true;
  const bool replaces = stored && item.metadata.size() <= kShortMetadataBytes;
  return AdmitState(StateKind::kGroups,
                    replaces ? StateGrowth::kReplacedOffset : StateGrowth::kExistingGroup,
                    group.name);
}

// Each of these makes its kind of client rejoin or abort; another would be fatal.
ErrorCode RejoinOrAbortError(const GroupEntry& group, const CommitRequest& request) {
  if (request.transaction) return ErrorCode::kIllegalGeneration;
  const bool has_epochs = group.state->Summary().type == kConsumerGroupType &&
                          request.member_epochs == ErrorCode::kNone;
  return has_epochs ? request.stale_epoch : ErrorCode::kRebalanceInProgress;
}

}  // namespace

// A commit on its way to the log.
struct GroupOffsets::CommitWrite {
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
};

bool GroupOffsets::IsTooLarge(const CommitRequest& request, const GroupJournal& journal) {
  return request.items.size() > kFewOffsets &&
         request.items.size() * kOffsetRecordBytesMin > journal.batch_bytes_max();
}

void GroupOffsets::Commit(const std::string& name, const CommitRequest& request,
                          Responder<std::vector<ErrorCode>> respond, Deliveries& out) {
  GroupEntry* group = groups_.Find(name);
  // A consumer that assigns partitions itself has no generation: its group only keeps offsets.
  if (group == nullptr && request.caller.generation < 0) {
    if (name != kUpstreamGroup && !AdmitState(StateKind::kGroups, StateGrowth::kNewEntry, name)) {
      return RespondNow(std::vector(request.items.size(), ErrorCode::kInvalidCommitOffsetSize),
                        std::move(respond), out);
    }
    group = &groups_.Restore(name, {});
  }
  const Instant now = groups_.Now();
  ErrorCode error = group != nullptr ? ErrorCode::kNone : request.unknown_group;
  if (group != nullptr && !request.is_copied) error = group->state->CheckCommit(request, now);
  // The other errors are those of any rebalance, and clients retry.
  if (group != nullptr &&
      (error == ErrorCode::kUnknownMemberId || error == ErrorCode::kIllegalGeneration ||
       error == ErrorCode::kFencedInstanceId)) {
    group->activity.Add(GroupEventKind::kCommitRejected, now.wall_ms,
                        request.caller.identity.member_id, ToString(error));
    MeasureGroup(*group);
  }
  CommitWrite write;
  write.codes.assign(request.items.size(), error);
  if (error == ErrorCode::kNone) BeginCommit(*group, request, now, write);
  if (write.records.empty()) return RespondNow(std::move(write.codes), std::move(respond), out);
  std::vector<CoordinatorRecord> records = std::move(write.records);
  auto done = [this, mutex = groups_.ShareMutex(), write = std::move(write),
               respond = std::move(respond)](const Result<Offset>& first) mutable {
    {
      const MutexLock lock(*mutex);
      EndCommit(write, first);
    }
    respond(std::move(write.codes));
  };
  const JournalOptions options{.transaction = request.transaction,
                               .sync = request.is_copied || name == kUpstreamGroup};
  groups_.writer().WriteCommit(name, std::move(records), options, std::move(done));
}

bool GroupOffsets::IsUnread(const std::string& group, const TopicPartition& tp, Instant now) const {
  if (unread_.empty()) return false;
  const auto found = unread_.find({group, tp});
  if (found == unread_.end()) return false;
  if (now.wall_ms < found->second) return true;
  unread_.erase(found);
  return false;
}

// Fills `write` with the codes of what is refused and the records of the rest.
void GroupOffsets::BeginCommit(GroupEntry& group, const CommitRequest& request, Instant now,
                               CommitWrite& write) const {
  write.group = group.name;
  write.transaction = request.transaction;
  write.incarnation = group.incarnation;
  write.records.reserve(request.items.size());
  write.offsets.reserve(request.items.size());
  const bool is_cursor = group.name == kUpstreamGroup;
  for (std::size_t i = 0; i < request.items.size(); ++i) {
    const CommitItem& item = request.items[i];
    if (JavaLength(item.metadata) > (is_cursor ? kCursorMetadataMax : metadata_max_)) {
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
                           .topic_id = item.topic_id,
                           .is_copied = request.is_copied};
    std::optional<ErrorCode> unwritten;
    if (is_cursor) {
      unwritten = AdmitCursor(group.offsets, item.tp, offset);
    } else if (request.is_copied && request.caller.identity.member_id == kRewindMemberId) {
      unwritten = AdmitRewind(group.offsets, item.tp, offset);
    } else if (request.caller.generation >= 0 && IsUnread(group.name, item.tp, now)) {
      unwritten = RejoinOrAbortError(group, request);
    } else if (!AdmitOffset(group, item)) {
      unwritten = ErrorCode::kInvalidCommitOffsetSize;
    } else if (request.is_copied) {
      unwritten = AdmitCopiedOffset(group.offsets, item.tp, offset, retention_);
    }
    if (unwritten) {
      write.codes[i] = *unwritten;
      continue;
    }
    Result<CoordinatorRecord> record = OffsetRecord(group.name, item.tp, offset);
    if (!record.has_value()) {
      write.codes[i] = OffsetWriteError(record.error().code);
      continue;
    }
    if (group.activity.advanced_at != now.wall_ms && !request.is_copied) {
      const bool is_member = request.caller.generation >= 0;
      // A first commit without a member or a leader epoch is more often an administrator's.
      const auto before = group.offsets.Find(item.tp.topic, item.tp.partition);
      if (before ? before->offset < item.offset
                 : is_member || item.leader_epoch != kNoLeaderEpoch) {
        group.activity.advanced_at = now.wall_ms;
        group.activity.is_self_assigned = !is_member;
      }
    }
    if (request.is_copied && request.caller.identity.member_id == kRestoredOffsetsMemberId)
      unread_[{group.name, item.tp}] = now.wall_ms + kUnreadMaxMs;
    group.offsets.BeginWrite(item.tp);
    write.records.push_back(std::move(*record));
    write.offsets.push_back({i, item.tp, std::move(offset)});
  }
}

void GroupOffsets::EndCommit(CommitWrite& write, const Result<Offset>& first) {
  const ErrorCode error = first ? ErrorCode::kNone : OffsetWriteError(first.error().code);
  if (error == ErrorCode::kNone) counters_.offsets_committed += write.offsets.size();
  // A group that was deleted meanwhile has tombstones behind this write.
  GroupEntry* group = groups_.FindEvenIfDeleting(write.group, write.incarnation);
  const bool is_deleting = groups_.deleting().contains(write.incarnation);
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
    const bool is_due = !first && !is_deleting && !write.transaction;
    if (is_due) groups_.writer().Note(write.group, {.offsets = {written.tp}});
  }
}

void GroupOffsets::TrackOpenTransactions(const GroupEntry& group) {
  for (const ProducerId producer : group.offsets.OpenTransactions()) {
    transactions_[producer].insert(group.name);
  }
}

void GroupOffsets::EndTransaction(ProducerId producer, TransactionEnd end) {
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
    if (GroupEntry* const group = groups_.Find(name)) finish(group->offsets);
  }
  for (auto& [incarnation, group] : groups_.deleting()) finish(group.offsets);  // it may come back
}

FetchedOffsets GroupOffsets::Fetch(const std::string& name,
                                   const std::vector<TopicPartition>& wanted,
                                   const OffsetReader& reader) const {
  FetchedOffsets fetched;
  const GroupEntry* found = groups_.Find(name);
  if (found != nullptr) fetched.error = found->state->CheckFetch(reader);
  if (fetched.error != ErrorCode::kNone) return fetched;
  fetched.offsets.reserve(wanted.size());
  for (const TopicPartition& tp : wanted) {
    FetchedOffset& one = fetched.offsets.emplace_back(FetchedOffset{.tp = tp});
    if (found == nullptr) continue;
    if (!unread_.empty()) unread_.erase({name, tp});
    one.is_unstable = reader.wants_stable && found->offsets.HasPending(tp);
    one.offset = found->offsets.Find(tp.topic, tp.partition);
  }
  return fetched;
}

FetchedOffsets GroupOffsets::FetchAll(const std::string& name, const OffsetReader& reader) const {
  FetchedOffsets fetched;
  const GroupEntry* found = groups_.Find(name);
  if (found == nullptr) return fetched;
  fetched.error = found->state->CheckFetch(reader);
  if (fetched.error != ErrorCode::kNone) return fetched;
  found->offsets.ForEach(
      [&](const std::string& topic, PartitionId partition, const CommittedOffset& offset) {
        FetchedOffset& one =
            fetched.offsets.emplace_back(FetchedOffset{.tp = {topic, partition}, .offset = offset});
        one.is_unstable = reader.wants_stable && found->offsets.HasPending(one.tp);
      });
  return fetched;
}

void GroupOffsets::Delete(const std::string& name, const std::vector<TopicPartition>& partitions,
                          Responder<OffsetDeleteResult> respond, Deliveries& out) {
  GroupEntry* const group = groups_.Find(name);
  OffsetDeleteResult result;
  result.error = group != nullptr ? group->state->CheckOffsetDelete() : ErrorCode::kGroupIdNotFound;
  if (result.error != ErrorCode::kNone) {
    return RespondNow(std::move(result), std::move(respond), out);
  }
  std::vector<TopicPartition> deleted;
  for (const TopicPartition& tp : partitions) {
    const bool subscribed = group->state->IsSubscribedTo(tp.topic);
    result.partitions.push_back(subscribed ? ErrorCode::kGroupSubscribedToTopic : ErrorCode::kNone);
    if (!subscribed && group->offsets.Has(tp)) deleted.push_back(tp);
  }
  if (deleted.empty()) return RespondNow(std::move(result), std::move(respond), out);
  WriteTombstones(*group, deleted, RespondAfterWrite(std::move(result), std::move(respond)));
}

// `done` runs when all of them are written, or refused. Without partitions nothing is written and
// `done` does not run.
void GroupOffsets::WriteTombstones(GroupEntry& group, const std::vector<TopicPartition>& partitions,
                                   Responder<ErrorCode> done) {
  if (partitions.empty()) return;
  std::vector<CoordinatorRecord> records;
  for (const TopicPartition& tp : partitions) {
    // What is in the store has been written once, so its key can be written.
    records.push_back(OffsetTombstone(group.name, tp).value());
    group.offsets.BeginWrite(tp);
  }
  groups_.writer().Append(
      group.name, std::move(records),
      [this, mutex = groups_.ShareMutex(), name = group.name, incarnation = group.incarnation,
       partitions, done = std::move(done)](ErrorCode error) mutable {
        {
          const MutexLock lock(*mutex);
          EndTombstones(name, incarnation, partitions, error);
        }
        done(error);
      });
}

void GroupOffsets::EndTombstones(const std::string& name, std::uint64_t incarnation,
                                 const std::vector<TopicPartition>& partitions, ErrorCode error) {
  GroupEntry* group = groups_.FindEvenIfDeleting(name, incarnation);
  if (group == nullptr) return;  // its own tombstones came behind these
  for (const TopicPartition& tp : partitions) {
    if (error == ErrorCode::kNone) group->offsets.Erase(tp);
    group->offsets.EndWrite(tp);
  }
  if (error == ErrorCode::kNone || groups_.deleting().contains(incarnation)) return;
  // Some may have been written all the same.
  groups_.writer().Note(name, {.offsets = {partitions.begin(), partitions.end()}});
}

void GroupOffsets::ForgetTopics(GroupEntry& group, const TopicNameSet& topics) {
  EraseNow(group, group.offsets.PartitionsOf(topics));
}

// A topic may have been deleted while nobody could write tombstones: before a crash, or while this
// shard was loading.
void GroupOffsets::RemoveOrphans(GroupEntry& group, const IsOrphan& is_orphan) {
  std::vector<TopicPartition> orphans;
  group.offsets.ForEach(
      [&](const std::string& topic, PartitionId partition, const CommittedOffset& offset) {
        if (is_orphan({topic, partition}, offset)) orphans.push_back({topic, partition});
      });
  EraseNow(group, orphans);
}

// Does not wait for the tombstones: a re-created topic must not inherit these offsets. If the write
// fails, the next load finds them as orphans.
void GroupOffsets::EraseNow(GroupEntry& group, const std::vector<TopicPartition>& partitions) {
  for (const TopicPartition& tp : partitions) group.offsets.Erase(tp);
  WriteTombstones(group, partitions, [](ErrorCode) {});
}

void GroupOffsets::Expire(GroupEntry& group, const LogStarts* log_starts,
                          std::set<TopicPartition>& kept) {
  if (group.name == kUpstreamGroup && !group.offsets.empty()) return;
  std::vector<TopicPartition> expired = group.offsets.Expired(
      group.state->ExpiryRule(), retention_, groups_.clock().GuardedMs(retention_.count()));
  std::erase_if(expired, [&](const TopicPartition& tp) {
    if (log_starts == nullptr) return false;
    const CommittedOffset offset = group.offsets.Find(tp.topic, tp.partition).value();
    if (offset.expire_time != kNoTimestamp) return false;  // the client has asked for that
    const auto start = log_starts->find(tp);
    if (start != log_starts->end() && Offset(offset.offset) < start->second) return false;
    kept.insert(tp);
    return true;
  });
  counters_.offsets_expired += expired.size();
  if (group.state->MayExpire() && expired.size() == group.offsets.size()) {
    VLOG(1) << "group expired group=" << group.name;
    ++counters_.groups_expired;
    groups_.Delete(group, [](ErrorCode) {});
  } else {
    WriteTombstones(group, expired, [](ErrorCode) {});
  }
}

std::vector<GroupPosition> GroupOffsets::Positions(const std::string& name,
                                                   std::size_t positions_max) const {
  std::vector<GroupPosition> positions;
  const GroupEntry* const found = groups_.Find(name);
  if (found == nullptr) return positions;
  found->offsets.ForEach(
      [&](const std::string& topic, PartitionId partition, const CommittedOffset& offset) {
        if (positions.size() == positions_max) return;
        positions.push_back({{topic, partition}, offset.offset, offset.commit_time});
      });
  return positions;
}

void GroupOffsets::AddMetrics(CoordinatorMetrics& out) const {
  out.counters.offsets_committed += counters_.offsets_committed;
  out.counters.offsets_expired += counters_.offsets_expired;
  out.counters.groups_expired += counters_.groups_expired;
}

}  // namespace gneiss::server
