// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "server/config/broker_config.h"
#include "server/coordinator/group/classic/classic_group_type.h"
#include "server/coordinator/group/common/group_journal.h"
#include "server/coordinator/group/common/group_offsets.h"
#include "server/coordinator/group/common/group_table.h"
#include "server/coordinator/group/consumer/consumer_group_type.h"
#include "server/coordinator/runtime/alarm.h"

namespace gneiss::server {

struct ShardSettings {
  GroupSettings group;  // of the classic protocol
  GroupMigrationPolicy migration = GroupMigrationPolicy::kBidirectional;
  std::chrono::milliseconds offsets_retention{std::chrono::hours(24 * 7)};
  std::int32_t offset_metadata_max = 4096;        // in Java's characters
  std::chrono::milliseconds write_timeout{5000};  // how long writes wait for other replicas
  // If set, an offset outlives offsets_retention while it is within its log. `done` runs on any
  // thread, without the partitions whose log start offset is unknown.
  using FindLogStarts =
      std::function<void(const std::set<TopicPartition>& partitions,
                         std::function<void(const GroupOffsets::LogStarts&)> done)>;
  FindLogStarts find_log_starts{};
};

struct GroupList {
  ErrorCode error = ErrorCode::kNone;
  std::vector<ListedGroup> groups;
};

// GroupShard serves the groups of one partition of __consumer_offsets. It owns their mutex, journal
// and timers, and routes each request to a GroupType or to GroupOffsets. A new group type is
// registered in the constructor; its requests come in through Write and Read.
//
// A failed write needs no reload. Classic groups become stable and offsets visible only once their
// records are durable. Consumer groups run ahead of the log, but their responses wait for it, and
// what failed is written again (GroupBacklog).
// Threads: any. One mutex guards everything; it is never held across an append, a read or a
// response. Lock order: the shard's mutex, then the journal's.
class GroupShard : public std::enable_shared_from_this<GroupShard> {
 public:
  // What is stored in the partition; blocks. Empty for a partition without data.
  using ReadGroups = std::function<Result<ReplayedGroups>()>;
  using IsOrphan = GroupOffsets::IsOrphan;
  struct State {
    State(const ShardSettings& settings, GroupJournal& journal, Clock& clock,
          std::function<GroupTable::MutexPtr()> share_mutex)
        : groups(journal, clock, std::move(share_mutex)),
          offsets(groups, settings.offsets_retention, settings.offset_metadata_max) {}

    GroupTable groups;
    GroupOffsets offsets;
  };

  GroupShard(const ShardSettings& settings, GroupJournal::FindPartition find_partition,
             ConsumerGroupSources consumer, Clock& clock);

  // Both have Tick() called. Before everything else.
  void set_alarms(std::unique_ptr<Alarm> of_groups, std::unique_ptr<Alarm> of_writes);

  // Constructs a GroupType from the shard's GroupTable and `args`. Before the shard is loaded.
  template <class Type, class... Args>
  void AddType(Args&&... args) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    state_.groups.AddType(std::make_unique<Type>(state_.groups, std::forward<Args>(args)...));
  }
  // A replay that keeps the records of all registered types.
  GroupReplay NewReplay() const EXCLUDES(mutex_);

  // Until one of these has run, every call is answered with kCoordinatorLoadInProgress, but for
  // heartbeats: many clients give up their place in the group at an error.
  void StartEmpty() EXCLUDES(mutex_);
  // Blocks. Offsets of deleted topics are left out, and removed from the log.
  void Load(const ReadGroups& read, const IsOrphan& is_orphan) EXCLUDES(mutex_);
  // Answers everybody who is parked, and every later call, with `error`.
  void Close(ErrorCode error) EXCLUDES(mutex_);

  // Runs `event(State&, Deliveries&)` under the mutex, then appends its records and sends its
  // responses. If the shard is loading or closed, returns that error instead.
  template <class Event>
  [[nodiscard]] ErrorCode Write(Event event) EXCLUDES(mutex_) {
    Deliveries deliveries;
    {
      const MutexLock lock(mutex_);
      if (status_ != ErrorCode::kNone) return status_;
      event(state_, deliveries);
    }
    AppendAndDeliver(journal_, std::move(deliveries));
    return ErrorCode::kNone;
  }
  // Returns `query(const State&)`, or a result with the error of a loading or closed shard.
  template <class Query>
  auto Read(Query query) const EXCLUDES(mutex_) {
    using T = std::invoke_result_t<Query, const State&>;
    const MutexLock lock(mutex_);
    return status_ == ErrorCode::kNone ? query(state_) : ErrorResult<T>(status_);
  }

  void Join(const std::string& group, JoinRequest request, Responder<JoinResult> respond)
      EXCLUDES(mutex_);
  void Sync(const std::string& group, const SyncRequest& request, Responder<SyncResult> respond)
      EXCLUDES(mutex_);
  void Heartbeat(const std::string& group, const GenerationIdentity& caller,
                 Responder<ErrorCode> respond) EXCLUDES(mutex_);
  void Leave(const std::string& group, const std::vector<MemberIdentity>& members,
             Responder<LeaveResult> respond) EXCLUDES(mutex_);
  void ConsumerHeartbeat(const std::string& group, const ConsumerHeartbeatRequest& request,
                         Responder<ConsumerHeartbeatResult> respond) EXCLUDES(mutex_);

  GroupDescription Describe(const std::string& group) const EXCLUDES(mutex_);
  ConsumerGroupDescription DescribeConsumerGroup(const std::string& group) const EXCLUDES(mutex_);
  GroupList List() const EXCLUDES(mutex_);
  std::size_t CountGroups() const EXCLUDES(mutex_);
  // Of the partitions that a group has committed.
  std::size_t CountOffsets(const std::string& group) const EXCLUDES(mutex_);

  // Answered with one code per item, in order.
  void Commit(const std::string& group, const CommitRequest& request,
              Responder<std::vector<ErrorCode>> respond) EXCLUDES(mutex_);
  // A producer's transaction has ended in this partition. To be called in the order of the log.
  void EndTransaction(ProducerId producer, TransactionEnd end) EXCLUDES(mutex_);
  FetchedOffsets Fetch(const std::string& group, const std::vector<TopicPartition>& wanted,
                       const OffsetReader& reader) const EXCLUDES(mutex_);
  FetchedOffsets FetchAll(const std::string& group, const OffsetReader& reader) const
      EXCLUDES(mutex_);
  void DeleteOffsets(const std::string& group, const std::vector<TopicPartition>& partitions,
                     Responder<OffsetDeleteResult> respond) EXCLUDES(mutex_);
  void DeleteGroup(const std::string& group, Responder<ErrorCode> respond) EXCLUDES(mutex_);

  // The topics are deleted: so are their offsets. Looks at all groups, once for all topics.
  void ForgetTopics(const TopicNameSet& topics) EXCLUDES(mutex_);
  // Removes offsets that are old enough, and groups of which nothing is left.
  void ExpireOffsets() EXCLUDES(mutex_);
  // For people and metrics; not for event loops.
  bool IsLoading() const EXCLUDES(mutex_);
  void AddMetrics(CoordinatorMetrics& out) const EXCLUDES(mutex_);
  // The first by topic and partition.
  std::vector<GroupPosition> Positions(const std::string& group, std::size_t positions_max) const
      EXCLUDES(mutex_);

  // Acts on the deadlines that have passed.
  void Tick() EXCLUDES(mutex_);

 private:
  // Visits the groups that match, releasing the mutex between them; then appends what was queued.
  void ForEachGroup(const std::function<bool(const GroupEntry&)>& matches,
                    const std::function<void(GroupOffsets&, GroupEntry&)>& visit) EXCLUDES(mutex_);

  static constexpr ErrorCode kLoading = ErrorCode::kCoordinatorLoadInProgress;

  const ShardSettings::FindLogStarts find_log_starts_;
  GroupJournal journal_;
  mutable Mutex mutex_;
  // kLoading, then kNone while it serves, then the error that it was closed with.
  ErrorCode status_ GUARDED_BY(mutex_) = kLoading;
  State state_ GUARDED_BY(mutex_);
  std::vector<std::pair<ProducerId, TransactionEnd>> ended_while_loading_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
