// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/config/streams_group_config.h"
#include "server/coordinator/group/classic/group_timers.h"
#include "server/coordinator/group/offsets/offset_store.h"
#include "server/coordinator/group/streams/streams_group_api.h"
#include "server/coordinator/group/streams/streams_group_records.h"

namespace gneiss::server {

// The surroundings of a group during one event.
struct StreamsGroupContext {
  std::string group;
  StreamsGroupConfig config;
  std::shared_ptr<const GroupTopics> topics;
  std::size_t record_bytes_max = 0;
  Instant now;
};

struct StreamsGroupChanges {
  GroupRecordKeys records;
  std::string rebalance_reason;  // empty: the group epoch is unchanged
};

// StreamsGroup is the state machine of one streams group (KIP-1071), without clock, threads or log.
// A task is active on one member at most, and held by one member of a process at most.
// Threads: under the shard's mutex.
class StreamsGroup {
 public:
  StreamsGroup() = default;
  StreamsGroup(StreamsGroupData restored, const StreamsGroupContext& context);

  // A request that fails changes nothing that is persisted.
  StreamsHeartbeatResult Heartbeat(const StreamsHeartbeatRequest& request,
                                   const StreamsGroupContext& context);
  void Tick(const StreamsGroupContext& context);
  // What has to be durable before the results of the calls so far are sent.
  StreamsGroupChanges TakeChanges() { return std::exchange(changes_, {}); }
  std::optional<TimePoint> next_deadline() const { return timers_.next(); }

  ErrorCode CheckCommit(const CommitRequest& request) const;
  ErrorCode CheckFetch(const OffsetReader& reader) const;
  ErrorCode CheckDelete() const { return empty() ? ErrorCode::kNone : ErrorCode::kNonEmptyGroup; }
  bool IsSubscribedTo(std::string_view topic) const { return !empty() && readers_.contains(topic); }
  OffsetExpiryRule ExpiryRule() const;

  const StreamsGroupData& data() const { return data_; }
  bool empty() const { return data_.members.all().empty(); }
  std::string_view state_name() const;
  StreamsGroupDescription Describe() const;

 private:
  using Fields = protocol::StreamsGroupHeartbeatRequest;
  using Response = protocol::StreamsGroupHeartbeatResponse;
  using Owned = std::optional<TaskRoles>;
  struct Rejection {
    ErrorCode error;
    std::string message;
  };
  using Check = std::optional<Rejection>;

  // streams_group_checks.cc
  const StreamsMember* FindCaller(const Fields& fields) const;
  Check CheckHeartbeat(const StreamsHeartbeatRequest& request, const Owned& owned,
                       const StreamsGroupContext& context) const;
  Check CheckIdentity(const Fields& fields, const StreamsGroupContext& context) const;
  Check CheckTopology(const StreamsTopology& topology, const StreamsGroupContext& context) const;
  Check CheckEpoch(const StreamsAssignment& current, std::int32_t epoch, const Owned& owned) const;
  Check CheckOwned(const StreamsAssignment& current, const TaskRoles& owned) const;

  // streams_group.cc
  StreamsMemberMetadata UpdatedMetadata(const StreamsHeartbeatRequest& request) const;
  Response Advance(const StreamsHeartbeatRequest& request, const Owned& owned,
                   const StreamsGroupContext& context);
  void Join(const StreamsHeartbeatRequest& request, const StreamsGroupContext& context);
  void UpdateMember(StreamsMember& member, const StreamsHeartbeatRequest& request);
  // True if the member's assigned tasks have changed.
  bool Reconcile(StreamsMember& member, const Owned& owned, Instant now);
  void Leave(const Fields& fields);
  StreamsMember RemoveMember(const std::string& id);
  void SetRevocationTimer(const StreamsMember& member, Instant now);
  void BumpEndpointEpoch();

  // streams_group_target.cc
  void Configure(const GroupTopics& topics);
  void RefreshGroupMetadata(const StreamsGroupContext& context);
  void BumpEpochIfNeeded();
  // The status to report if the assignment is delayed.
  std::optional<StreamsStatus> MaybeAssign(const StreamsGroupContext& context);

  // streams_group_views.cc
  std::vector<StreamsStatus> Statuses(const StreamsMember& member,
                                      std::optional<StreamsStatus> delay) const;
  std::vector<Response::EndpointToPartitions> Endpoints() const;

  StreamsGroupData data_;
  GroupTimers timers_;  // the join phase is the initial rebalance delay
  TopicReaders readers_;
  ConfiguredTopology configured_;
  std::optional<std::int64_t> topics_version_;  // that configured_ and topics_hash_ are valid for
  std::int64_t topics_hash_ = 0;
  std::int32_t endpoint_epoch_ = 0;
  std::optional<std::string> shutdown_requester_;
  std::string bump_reason_;  // why the current event raises the group epoch
  StreamsGroupChanges changes_;
};

}  // namespace gneiss::server
