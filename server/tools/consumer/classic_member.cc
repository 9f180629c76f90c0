// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/group_member.h"

#include <algorithm>

#include "protocol/messages/heartbeat.h"
#include "protocol/messages/join_group.h"
#include "protocol/messages/leave_group.h"
#include "protocol/messages/sync_group.h"
#include "server/tools/consumer/assignors.h"
#include "server/tools/consumer/embedded_protocol.h"

namespace gneiss::tools::consumer {
namespace {

using protocol::ErrorCode;
using protocol::JoinGroupResponse;
using protocol::SyncGroupRequest;

class ClassicMember final : public GroupMember {
 public:
  explicit ClassicMember(ConsumerState& consumer) : GroupMember(consumer) {
    for (const std::string& java_class : state.config.List("partition.assignment.strategy")) {
      const std::optional<std::string_view> name = AssignorOfClass(java_class);
      if (!name) {
        throw ConstructionFailure(
            {"java.lang.ClassNotFoundException", java_class + " in partition.assignment.strategy"});
      }
      if (std::ranges::count(assignors_, *name) == 0) assignors_.push_back(*name);
    }
    if (assignors_.empty()) {
      throw Failure("java.lang.IllegalStateException",
                    "partition.assignment.strategy must name at least one assignor");
    }
    if (heartbeat_interval_ >= state.config.Millis("session.timeout.ms")) {
      throw ConstructionFailure(
          IllegalArgument("Heartbeat must be set lower than the session timeout"));
    }
  }

 private:
  Status Maintain() override {
    if (epoch >= 0 && steady_clock::now() >= next_heartbeat) GNEISS_RETURN_IF_ERROR(Heartbeat());
    if (epoch < 0) received_.reset();
    if (!received_ && NeedsRejoin()) {
      rejoin_ = true;
      const bool cooperative =
          assignors_.size() == 1 && assignors_[0] == kCooperativeStickyAssignor;
      if (!cooperative) GNEISS_RETURN_IF_ERROR(RevokeAllBut({}));
      GNEISS_RETURN_IF_ERROR(Join());
    }
    if (!received_) return {};
    // After a cooperative revocation, a second rebalance hands the partitions on (KIP-429).
    if (!std::ranges::includes(*received_, state.Assignment())) rejoin_ = true;
    GNEISS_RETURN_IF_ERROR(RevokeAllBut(*received_));
    CompleteRebalance(*received_);
    last_assignment_ = *std::exchange(received_, std::nullopt);
    last_generation_ = epoch;
    return {};
  }

  // A static member keeps its partitions until its session expires (KIP-345).
  Status Leave() override {
    constexpr std::int16_t kLastVersionWithOneMember = 2;
    if (member_id.empty() || instance_id) return {};
    protocol::LeaveGroupRequest request;
    request.group_id = *state.group_id;
    request.member_id = std::exchange(member_id, "");
    GNEISS_RETURN_IF_ERROR(
        coordinator.Call<protocol::LeaveGroupResponse>(request, kLastVersionWithOneMember));
    return {};
  }

  bool NeedsRejoin() {
    const auto metadata = state.Metadata();
    return rejoin_ || epoch < 0 || metadata->subscribed != subscribed_ ||
           std::ranges::any_of(
               assigned_counts_,
               [&](const auto& entry) {
                 return metadata->PartitionCount(entry.first) != entry.second;
               });
  }

  template <class Request>
  Request MakeRequest() const {
    Request request;
    request.group_id = *state.group_id;
    request.member_id = member_id;
    request.group_instance_id = instance_id;
    return request;
  }

  Status CheckMembership(std::int16_t error_code) {
    switch (protocol::ErrorCodeFromWire(error_code)) {
      case ErrorCode::kUnknownMemberId:
        member_id.clear();
        [[fallthrough]];
      case ErrorCode::kIllegalGeneration:
        LosePartitions();
        [[fallthrough]];
      case ErrorCode::kRebalanceInProgress:
        rejoin_ = true;
        return Fail(Errc::kNotFound, "The member has to rejoin");
      default:
        return coordinator.CheckError(error_code);
    }
  }

  Status Heartbeat() {
    auto request = MakeRequest<protocol::HeartbeatRequest>();
    request.generation_id = epoch;
    GNEISS_ASSIGN_OR_RETURN(const auto response,
                            coordinator.Call<protocol::HeartbeatResponse>(request));
    Status status = CheckMembership(response.error_code);
    if (!status && status.error().code != Errc::kNotFound) return status;
    next_heartbeat = steady_clock::now() + heartbeat_interval_;
    return {};
  }

  Status Join() {
    subscribed_ = state.Metadata()->subscribed;
    auto request = MakeRequest<protocol::JoinGroupRequest>();
    request.session_timeout_ms = state.config.Int("session.timeout.ms");
    request.rebalance_timeout_ms = state.config.Int("max.poll.interval.ms");
    request.protocol_type = "consumer";
    for (const std::string_view assignor : assignors_) {
      MemberSubscription own;
      own.topics = {subscribed_.begin(), subscribed_.end()};
      own.owned = assignor == kStickyAssignor ? last_assignment_ : state.Assignment();
      own.generation = last_generation_;
      own.rack = state.config.String("client.rack");
      request.protocols.push_back({std::string(assignor), EncodeSubscription(assignor, own)});
    }
    GNEISS_ASSIGN_OR_RETURN(const auto response,
                            coordinator.CallAndWait<JoinGroupResponse>(request));
    const bool id_required = response.error_code == ToWire(ErrorCode::kMemberIdRequired);
    if (!id_required) GNEISS_RETURN_IF_ERROR(CheckMembership(response.error_code));
    member_id = response.member_id;
    SetInGroup(true);
    if (id_required) return {};
    epoch = response.generation_id;
    return Sync(response);
  }

  Status Sync(const JoinGroupResponse& joined) {
    auto request = MakeRequest<SyncGroupRequest>();
    request.generation_id = epoch;
    request.protocol_type = "consumer";
    request.protocol_name = joined.protocol_name;
    const std::string assignor = joined.protocol_name.value_or("");
    std::vector<MemberSubscription> members;  // only the leader gets them
    for (const auto& member : joined.members) {
      members.push_back(DecodeSubscription(assignor, member.metadata));
      members.back().member_id = member.member_id;
      members.back().instance_id = member.group_instance_id;
    }
    WatchTopicsOf(members);
    if (!members.empty() && !joined.skip_assignment) {
      for (const auto& [id, partitions] :
           AssignPartitions(assignor, std::move(members), assigned_counts_)) {
        request.assignments.push_back({id, EncodeAssignment(partitions)});
      }
    }
    GNEISS_ASSIGN_OR_RETURN(const auto response,
                            coordinator.CallAndWait<protocol::SyncGroupResponse>(request));
    GNEISS_RETURN_IF_ERROR(CheckMembership(response.error_code));
    received_ = DecodeAssignment(response.assignment);
    // A static member that returns with another subscription gets its old assignment at first.
    rejoin_ = std::erase_if(*received_, [&](const TopicPartition& partition) {
                return !std::ranges::binary_search(subscribed_, partition.topic);
              }) > 0;
    next_heartbeat = steady_clock::now() + heartbeat_interval_;
    return {};
  }

  // Loads current partition counts for the topics of all members.
  void WatchTopicsOf(const std::vector<MemberSubscription>& members) {
    assigned_counts_.clear();
    const MutexLock lock(state.mutex);
    state.group_topics.clear();
    if (members.empty()) return;
    for (const MemberSubscription& member : members)
      state.group_topics.insert(member.topics.begin(), member.topics.end());
    const std::uint64_t request = ++state.metadata_requests;
    state.wake_workers.NotifyAll();
    // No update comes once the consumer is closing, and its leaving starts another rebalance.
    while (!state.is_closing() && state.metadata->request < request)
      state.wake_workers.Wait(state.mutex);
    for (const std::string& topic : state.group_topics)
      assigned_counts_[topic] = state.metadata->PartitionCount(topic);
  }

  const milliseconds heartbeat_interval_ = state.config.Millis("heartbeat.interval.ms");
  std::vector<std::string_view> assignors_;
  std::vector<std::string> subscribed_;
  PartitionCounts assigned_counts_;       // what the leader has based the assignment on
  std::optional<PartitionSet> received_;  // an assignment that is not in effect yet
  PartitionSet last_assignment_;
  std::int32_t last_generation_ = -1;
  bool rejoin_ = true;
};

}  // namespace

std::unique_ptr<GroupMember> MakeClassicMember(ConsumerState& state) {
  return std::make_unique<ClassicMember>(state);
}

}  // namespace gneiss::tools::consumer
