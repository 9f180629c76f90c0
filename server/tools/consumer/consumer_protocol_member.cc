// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/group_member.h"

#include <algorithm>

#include "protocol/messages/consumer_group_heartbeat.h"

namespace gneiss::tools::consumer {
namespace {

using protocol::ConsumerGroupHeartbeatRequest;
using protocol::ConsumerGroupHeartbeatResponse;
using protocol::ErrorCode;

class ConsumerProtocolMember final : public GroupMember {
 public:
  explicit ConsumerProtocolMember(ConsumerState& consumer) : GroupMember(consumer) {
    member_id = Uuid::Random().ToString();
  }

 private:
  Status Maintain() override {
    if (epoch < 0) {
      owned_.clear();
      target_.reset();
    }
    const auto metadata = state.Metadata();
    if (epoch < 0 || steady_clock::now() >= next_heartbeat || metadata->subscribed != subscribed_) {
      GNEISS_RETURN_IF_ERROR(Heartbeat(metadata->subscribed));
    }
    return target_ ? Reconcile(*metadata) : Status();
  }

  Status Leave() override {
    constexpr std::int32_t kLeaveEpoch = -1;
    constexpr std::int32_t kStaticLeaveEpoch = -2;
    if (epoch < 0) return {};
    GNEISS_RETURN_IF_ERROR(coordinator.Call<ConsumerGroupHeartbeatResponse>(
        MakeRequest(instance_id ? kStaticLeaveEpoch : kLeaveEpoch)));
    return {};
  }

  ConsumerGroupHeartbeatRequest MakeRequest(std::int32_t member_epoch) const {
    ConsumerGroupHeartbeatRequest request;
    request.group_id = *state.group_id;
    request.member_id = member_id;
    request.member_epoch = member_epoch;
    request.instance_id = instance_id;
    return request;
  }

  // Every heartbeat has all fields, so a lost request or response needs no special handling.
  Status Heartbeat(const std::vector<std::string>& topics) {
    ConsumerGroupHeartbeatRequest request = MakeRequest(std::max(epoch, 0));
    if (const std::string rack = state.config.String("client.rack"); !rack.empty())
      request.rack_id = rack;
    request.rebalance_timeout_ms = state.config.Int("max.poll.interval.ms");
    request.subscribed_topic_names = topics;
    request.server_assignor = state.config.Find("group.remote.assignor");
    request.topic_partitions = owned_;
    GNEISS_RETURN_IF_ERROR(coordinator.Connect());
    SetInGroup(true);
    GNEISS_ASSIGN_OR_RETURN(const auto response,
                            coordinator.Call<ConsumerGroupHeartbeatResponse>(request));
    const ErrorCode error = protocol::ErrorCodeFromWire(response.error_code);
    if (error == ErrorCode::kFencedMemberEpoch || error == ErrorCode::kUnknownMemberId ||
        (error == ErrorCode::kGroupIdNotFound && epoch > 0)) {
      LosePartitions();
      return Fail(Errc::kNotFound, "The member was fenced");
    }
    GNEISS_RETURN_IF_ERROR(coordinator.CheckError(response.error_code, response.error_message));
    member_id = response.member_id.value_or(member_id);
    epoch = response.member_epoch;
    subscribed_ = topics;
    next_heartbeat = steady_clock::now() + milliseconds(response.heartbeat_interval_ms);
    if (response.assignment) target_ = response.assignment->topic_partitions;
    return {};
  }

  // Topics whose ids the metadata does not have yet are taken up later.
  Status Reconcile(const ClusterMetadata& metadata) {
    PartitionSet assignment;
    PartitionSet kept;
    std::vector<ConsumerGroupHeartbeatRequest::TopicPartitions> resolved;
    for (auto& topic : *target_) {
      if (const auto name = metadata.topic_names.find(topic.topic_id);
          name != metadata.topic_names.end()) {
        topic_names_.insert(*name);
      }
      if (!topic_names_.contains(topic.topic_id)) continue;
      std::ranges::sort(topic.partitions);
      resolved.push_back({topic.topic_id, topic.partitions});
      const bool was_owned = std::ranges::any_of(
          owned_, [&](const auto& old) { return old.topic_id == topic.topic_id; });
      for (const std::int32_t index : topic.partitions) {
        const TopicPartition partition{topic_names_.at(topic.topic_id), PartitionId(index)};
        assignment.insert(partition);
        if (was_owned) kept.insert(partition);
      }
    }
    GNEISS_RETURN_IF_ERROR(RevokeAllBut(kept));
    if (assignment != state.Assignment() || !std::ranges::is_permutation(resolved, owned_)) {
      CompleteRebalance(assignment);
      owned_ = resolved;
      next_heartbeat = {};  // acknowledges the assignment
    }
    if (resolved.size() == target_->size()) {
      target_.reset();
    } else {
      state.RequestMetadata();
    }
    return {};
  }

  std::vector<std::string> subscribed_;
  std::vector<ConsumerGroupHeartbeatRequest::TopicPartitions> owned_;
  std::optional<std::vector<ConsumerGroupHeartbeatResponse::TopicPartitions>> target_;
  std::map<Uuid, std::string> topic_names_;  // of all topics that were ever assigned
};

}  // namespace

std::unique_ptr<GroupMember> MakeConsumerProtocolMember(ConsumerState& state) {
  return std::make_unique<ConsumerProtocolMember>(state);
}

}  // namespace gneiss::tools::consumer
