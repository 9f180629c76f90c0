// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "server/config/broker_config.h"
#include "server/coordinator/group/classic/classic_group.h"
#include "server/coordinator/group/consumer/consumer_group.h"
#include "server/coordinator/group/coordinator_metrics.h"
#include "server/coordinator/group/group_journal.h"
#include "server/coordinator/group/group_writer.h"
#include "server/coordinator/group/offsets/offset_store.h"
#include "server/coordinator/group/protocol/group_api.h"
#include "server/coordinator/group/protocol/group_topics.h"
#include "server/coordinator/group/records/group_replay.h"
#include "server/coordinator/runtime/alarm.h"

namespace gneiss::server {

struct ShardSettings {
  GroupSettings group;  // of the classic protocol
  GroupMigrationPolicy migration = GroupMigrationPolicy::kBidirectional;
  std::chrono::milliseconds offsets_retention{std::chrono::hours(24 * 7)};
  std::int32_t offset_metadata_max = 4096;        // in Java's characters
  std::chrono::milliseconds write_timeout{5000};  // how long writes wait for other replicas
};

// What consumer groups (KIP-848) look at, as of now. Any thread may call them.
struct ConsumerGroupSources {
  std::function<std::shared_ptr<const GroupTopics>()> topics;  // never null
  std::function<ConsumerGroupSettings(const std::string& group)> settings;
  // Runs `work`, which takes its time, soon and elsewhere.
  std::function<void(std::function<void()> work)> post;
};

struct FetchedOffset {
  TopicPartition tp;
  std::optional<CommittedOffset> offset{};
  bool is_unstable = false;  // an open transaction may change it, and the reader minds
};
struct FetchedOffsets {
  ErrorCode error = ErrorCode::kNone;
  std::vector<FetchedOffset> offsets;
};

struct OffsetDeleteResult {
  ErrorCode error = ErrorCode::kNone;
  std::vector<ErrorCode> partitions;  // as asked for, in order; empty if there is an `error`
};

struct GroupList {
  ErrorCode error = ErrorCode::kNone;
  std::vector<ListedGroup> groups;
};

enum class TransactionEnd : std::uint8_t { kCommit, kAbort };

// GroupShard serves the groups of one partition of __consumer_offsets: it runs their state machines
// and offset stores, writes what they want kept, and answers when it is durable.
//
// A failed write needs no reading back. Classic groups become stable and offsets show only once
// their records are durable, so memory never has what the log has not, except for what the members'
// sessions bring about again (see ClassicGroup). Consumer groups run ahead of the log,
// and nobody is told before the log has caught up (see ConsumerGroup and GroupBacklog). What does
// not fit into one batch is cut at places where a group can go on from; a group that goes over to
// the other kind has to fit, or stays as it is. Threads: any. One mutex guards everything; it is
// never held across an append, a read or an answer. Lock order: the shard's mutex, then the
// journal's.
class GroupShard : public std::enable_shared_from_this<GroupShard> {
 public:
  // Answers run once, on any thread, never under the mutex.
  template <class T>
  using Answer = std::move_only_function<void(T)>;
  // What is stored in the partition; blocks. Empty for a partition without data.
  using ReadGroups = std::function<Result<ReplayedGroups>()>;
  // True if the offset belongs to a topic that was deleted, perhaps made anew since.
  using IsOrphan = std::function<bool(const TopicPartition&, const CommittedOffset&)>;

  GroupShard(const ShardSettings& settings, GroupJournal::FindPartition find_partition,
             ConsumerGroupSources consumer, Clock& clock);

  // Both have Tick() called. Before everything else.
  void set_alarms(std::unique_ptr<Alarm> of_groups, std::unique_ptr<Alarm> of_writes);

  // Until one of these has run, every call is answered with kCoordinatorLoadInProgress, but for
  // heartbeats: many clients give up their place in the group at an error.
  void StartEmpty() EXCLUDES(mutex_);
  // Blocks. Offsets of deleted topics are left out, and removed from the log.
  void Load(const ReadGroups& read, const IsOrphan& is_orphan) EXCLUDES(mutex_);
  // Answers everybody who is parked, and every later call, with `error`.
  void Close(ErrorCode error) EXCLUDES(mutex_);

  void Join(const std::string& group, JoinRequest request, Answer<JoinResult> answer)
      EXCLUDES(mutex_);
  void Sync(const std::string& group, const SyncRequest& request, Answer<SyncResult> answer)
      EXCLUDES(mutex_);
  void Heartbeat(const std::string& group, const GenerationIdentity& caller,
                 Answer<ErrorCode> answer) EXCLUDES(mutex_);
  void Leave(const std::string& group, const std::vector<MemberIdentity>& members,
             Answer<LeaveResult> answer) EXCLUDES(mutex_);
  void ConsumerHeartbeat(const std::string& group, const ConsumerHeartbeatRequest& request,
                         Answer<ConsumerHeartbeatResult> answer) EXCLUDES(mutex_);

  GroupDescription Describe(const std::string& group) const EXCLUDES(mutex_);
  ConsumerGroupDescription DescribeConsumerGroup(const std::string& group) const EXCLUDES(mutex_);
  GroupList List() const EXCLUDES(mutex_);
  std::size_t CountGroups() const EXCLUDES(mutex_);
  // Of the partitions that a group has committed.
  std::size_t CountOffsets(const std::string& group) const EXCLUDES(mutex_);

  // Answered with one code per item, in order.
  void Commit(const std::string& group, CommitRequest request,
              Answer<std::vector<ErrorCode>> answer) EXCLUDES(mutex_);
  // A producer's transaction has ended in this partition. To be called in the order of the log.
  void EndTransaction(ProducerId producer, TransactionEnd end) EXCLUDES(mutex_);
  FetchedOffsets Fetch(const std::string& group, const std::vector<TopicPartition>& wanted,
                       const OffsetReader& reader) const EXCLUDES(mutex_);
  FetchedOffsets FetchAll(const std::string& group, const OffsetReader& reader) const
      EXCLUDES(mutex_);
  void DeleteOffsets(const std::string& group, const std::vector<TopicPartition>& partitions,
                     Answer<OffsetDeleteResult> answer) EXCLUDES(mutex_);
  void DeleteGroup(const std::string& group, Answer<ErrorCode> answer) EXCLUDES(mutex_);

  // The topics are deleted: so are their offsets. Looks at all groups, once for all topics.
  void ForgetTopics(const TopicNameSet& topics) EXCLUDES(mutex_);
  // Removes offsets that are old enough, and groups of which nothing is left.
  void ExpireOffsets() EXCLUDES(mutex_);
  // coordinator_metrics.cc: for people and metrics; not for event loops.
  bool IsLoading() const EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return mode_ == Mode::kLoading;
  }
  void AddMetrics(CoordinatorMetrics& out) const EXCLUDES(mutex_);
  // The first by topic and partition.
  std::vector<GroupPosition> Positions(const std::string& group, std::size_t positions_max) const
      EXCLUDES(mutex_);

  // Acts on the deadlines that have passed.
  void Tick() EXCLUDES(mutex_);

 private:
  enum class Mode { kLoading, kServing, kClosed };

  struct Group {
    std::variant<ClassicGroup, ConsumerGroup> state;
    OffsetStore offsets{};
    std::uint64_t incarnation = 0;    // tells a group from a later one of the same name
    std::uint64_t kind_changes = 0;   // from classic to consumer group or back
    std::optional<TimePoint> wake{};  // its entry in deadlines_

    ClassicGroup* classic() { return std::get_if<ClassicGroup>(&state); }
    const ClassicGroup* classic() const { return std::get_if<ClassicGroup>(&state); }
    ConsumerGroup* consumer() { return std::get_if<ConsumerGroup>(&state); }
    const ConsumerGroup* consumer() const { return std::get_if<ConsumerGroup>(&state); }
    bool is_empty() const;  // has no members
    std::optional<TimePoint> next_deadline() const;
  };
  using Groups = std::unordered_map<std::string, Group>;
  // What surrounds an event of a consumer group, while this lives.
  class EventContext {
   public:
    EventContext(const GroupShard& shard, const std::string& group)
        : topics_(shard.consumer_.topics()),
          settings_(SettingsOf(shard, group)),
          context_{group, settings_, *topics_, shard.Now()} {}
    EventContext(const EventContext&) = delete;
    EventContext& operator=(const EventContext&) = delete;
    const ConsumerGroupContext& context() const { return context_; }

   private:
    static ConsumerGroupSettings SettingsOf(const GroupShard& shard, const std::string& group) {
      ConsumerGroupSettings settings = shard.consumer_.settings(group);
      settings.record_bytes_max = shard.journal_.record_bytes_max();
      return settings;
    }

    const std::shared_ptr<const GroupTopics> topics_;
    const ConsumerGroupSettings settings_;
    const ConsumerGroupContext context_;
  };
  using Deliveries = GroupWriter::Deliveries;

  Instant Now() const;
  ErrorCode CheckServing() const REQUIRES(mutex_);
  Group* Find(const std::string& group) REQUIRES(mutex_);
  const Group* Find(const std::string& group) const REQUIRES(mutex_);
  Group* Find(const std::string& group, std::uint64_t incarnation) REQUIRES(mutex_);
  // One that is being removed, too.
  Group* FindEvenIfRemoved(const std::string& group, std::uint64_t incarnation) REQUIRES(mutex_);
  template <class State>
  Group& Create(const std::string& group, State state) REQUIRES(mutex_) {
    return groups_
        .try_emplace(group, Group{.state = std::move(state), .incarnation = ++incarnations_})
        .first->second;
  }
  void Install(ReplayedGroups groups) REQUIRES(mutex_);

  // Carries out what a state machine asks for.
  void Apply(const std::string& name, Group& group, Actions actions, Deliveries& out)
      REQUIRES(mutex_);
  void SetWake(const std::string& name, Group& group, std::optional<TimePoint> deadline)
      REQUIRES(mutex_);
  bool TickSome(Deliveries& out) REQUIRES(mutex_);
  void Deliver(Deliveries deliveries) EXCLUDES(mutex_);

  // group_shard_consumer.cc
  ConsumerHeartbeatOutcome Beat(const std::string& name, const ConsumerHeartbeatRequest& request,
                                Deliveries& out) REQUIRES(mutex_);
  bool CanMigrate(const std::string& name, const ConsumerGroup* to, ConsumerGroupKeys changes,
                  Result<CoordinatorRecord> classic) const REQUIRES(mutex_);

  // group_shard_writes.cc
  // `answer` with the result, or with why that is not durable.
  template <class T>
  static Answer<ErrorCode> ReplyOf(T result, Answer<T> answer) {
    return [result = std::move(result), answer = std::move(answer)](ErrorCode error) mutable {
      if (error != ErrorCode::kNone) {
        result = {};
        result.error = error;
      }
      answer(std::move(result));
    };
  }
  static Answer<ErrorCode> ReplyOf(ErrorCode result, Answer<ErrorCode> answer) {
    return [result, answer = std::move(answer)](ErrorCode error) mutable {
      answer(error == ErrorCode::kNone ? result : error);
    };
  }
  void WriteChanges(const std::string& name, Group& group, ConsumerGroupActions actions,
                    Answer<ErrorCode> done, Deliveries& out) REQUIRES(mutex_);
  EncodedChanges EncodeFacts(const std::string& name, const GroupFacts& facts) const
      REQUIRES(mutex_);
  void WriteSnapshot(const std::string& name, Group& group, GroupPersist persist, Deliveries& out)
      REQUIRES(mutex_);
  GroupWriter::Shard::UnderMutex UnderMutex();

  // group_shard_migration.cc: members of the classic protocol in groups of KIP-848.
  void JoinAsClassicMember(const std::string& name, Group& group, const JoinRequest& request,
                           Answer<JoinResult> answer, Deliveries& out) REQUIRES(mutex_);
  void SyncAsClassicMember(const std::string& name, Group& group, const SyncRequest& request,
                           Answer<SyncResult> answer, Deliveries& out) REQUIRES(mutex_);
  void BeatAsClassicMember(const std::string& name, Group& group, const GenerationIdentity& caller,
                           Answer<ErrorCode> answer, Deliveries& out) REQUIRES(mutex_);
  void LeaveAsClassicMember(const std::string& name, Group& group,
                            const std::vector<MemberIdentity>& members, Answer<LeaveResult> answer,
                            Deliveries& out) REQUIRES(mutex_);
  // The group, or none, as a consumer group; else why it cannot become one.
  std::expected<ConsumerGroup, std::string> ToConsumer(const std::string& name, const Group* group,
                                                       const ConsumerGroupContext& context) const
      REQUIRES(mutex_);
  enum class Downgrade { kMemberLeft, kMemberReplaced };
  void MaybeDowngrade(const std::string& name, Group& group, const ConsumerGroupContext& context,
                      Downgrade cause, Deliveries& out) REQUIRES(mutex_);
  void Replace(const std::string& name, Group& group,
               std::variant<ClassicGroup, ConsumerGroup> state) REQUIRES(mutex_);
  void Resolve(const std::string& name, std::uint64_t incarnation, std::vector<std::string> regexes,
               TopicSight sees) REQUIRES(mutex_);
  void Resolved(const std::string& name, std::uint64_t incarnation, ResolvedRegexes regexes)
      EXCLUDES(mutex_);
  void TickGroup(const std::string& name, Group& group, Deliveries& out) REQUIRES(mutex_);

  // group_shard_offsets.cc
  struct CommitWrite;
  static ErrorCode CheckReader(const Group* group, const OffsetReader& reader);
  void BeginCommit(const std::string& name, const CommitRequest& request, CommitWrite& write)
      REQUIRES(mutex_);
  // `first`: where the first of its records stands in the log, or why none does.
  void EndCommit(CommitWrite write, const Result<Offset>& first) EXCLUDES(mutex_);
  void FinishTransaction(ProducerId producer, TransactionEnd end) REQUIRES(mutex_);
  void WriteTombstones(const std::string& name, Group& group,
                       const std::vector<TopicPartition>& partitions, Answer<ErrorCode> done)
      REQUIRES(mutex_);
  void EndTombstones(const std::string& name, std::uint64_t incarnation,
                     const std::vector<TopicPartition>& partitions, ErrorCode error)
      EXCLUDES(mutex_);
  static GroupFacts RecordedFacts(const Group& group);
  void Remove(const std::string& name, Answer<ErrorCode> done) REQUIRES(mutex_);
  void RemoveOrphans(const IsOrphan& is_orphan) EXCLUDES(mutex_);
  void ExpireOffsetsOf(const std::string& name) REQUIRES(mutex_);
  std::vector<std::string> GroupNames() const EXCLUDES(mutex_);
  // Those that have offsets of any of these.
  std::vector<std::string> GroupsThatRead(const TopicNameSet& topics) const EXCLUDES(mutex_);

  const ShardSettings settings_;
  const ConsumerGroupSources consumer_;
  Clock& clock_;
  GroupJournal journal_;
  std::unique_ptr<Alarm> alarm_;

  mutable Mutex mutex_;
  GroupWriter writer_ GUARDED_BY(mutex_);
  Mode mode_ GUARDED_BY(mutex_) = Mode::kLoading;
  ErrorCode closed_error_ GUARDED_BY(mutex_) = ErrorCode::kNotCoordinator;
  Groups groups_ GUARDED_BY(mutex_);
  // By incarnation, those whose tombstones are on their way. Commits to them may still end.
  std::unordered_map<std::uint64_t, Group> leaving_ GUARDED_BY(mutex_);
  GroupCounters counters_ GUARDED_BY(mutex_);
  // Groups with offsets in the open transactions of producers.
  std::unordered_map<ProducerId, std::set<std::string>> transactions_ GUARDED_BY(mutex_);
  std::vector<std::pair<ProducerId, TransactionEnd>> ended_while_loading_ GUARDED_BY(mutex_);
  std::uint64_t incarnations_ GUARDED_BY(mutex_) = 0;
  std::uint64_t waiters_ GUARDED_BY(mutex_) = 0;
  std::unordered_map<WaiterId, Answer<JoinResult>> joins_ GUARDED_BY(mutex_);
  std::unordered_map<WaiterId, Answer<SyncResult>> syncs_ GUARDED_BY(mutex_);
  // When each group wants to be ticked, or earlier: a deadline that moved away (every heartbeat
  // moves one) stays until it comes.
  std::set<std::pair<TimePoint, std::string>> deadlines_ GUARDED_BY(mutex_);
  std::optional<TimePoint> alarm_time_ GUARDED_BY(mutex_);  // what the alarm is set to
};

}  // namespace gneiss::server
