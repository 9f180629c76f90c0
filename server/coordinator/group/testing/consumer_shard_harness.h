// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "protocol/wire/writer.h"
#include "server/coordinator/group/protocol/consumer_protocol.h"
#include "server/coordinator/group/testing/group_shard_harness.h"

namespace gneiss::server {

// A shard with consumers of both protocols.
class ConsumerShardHarness : public GroupShardHarness {
 protected:
  using Answer = std::shared_ptr<std::optional<ConsumerHeartbeatResult>>;

  Answer SendBeat(const std::string& group, const ConsumerHeartbeatRequest& request) {
    auto result = std::make_shared<std::optional<ConsumerHeartbeatResult>>();
    shard_->ConsumerHeartbeat(group, request,
                              [result](ConsumerHeartbeatResult answer) { *result = answer; });
    return result;
  }
  static ConsumerHeartbeatRequest BeatOf(const std::string& member, std::int32_t epoch) {
    ConsumerHeartbeatRequest request;
    request.identity.member_id = member;
    request.member_epoch = epoch;
    request.client_host = "/127.0.0.1";
    return request;
  }
  static ConsumerHeartbeatRequest JoinOfConsumer(const std::string& member) {
    ConsumerHeartbeatRequest request = BeatOf(member, kJoinEpoch);
    request.rebalance_timeout = std::chrono::milliseconds(60'000);
    request.topic_names = {"orders"};
    request.owned.emplace();
    return request;
  }
  ConsumerHeartbeatResult Enter(const std::string& group, const std::string& member) {
    return **SendBeat(group, JoinOfConsumer(member));
  }
  ConsumerHeartbeatResult BeatMember(const std::string& group, const std::string& member,
                                     std::int32_t epoch) {
    return **SendBeat(group, BeatOf(member, epoch));
  }
  std::string StateOf(const std::string& group) {
    return shard_->DescribeConsumerGroup(group).state;
  }

  // A classic group of one consumer that reads "orders" whole.
  JoinResult MakeClassic(const std::string& group, const SharedBytes& assignment = SharedBytes()) {
    JoinRequest request = JoinOf("");
    request.protocols = {{"range", Subscription()}};
    const std::string id = SendJoinOf(group, request)->value().member_id;
    request.identity.member_id = id;
    const auto joined = SendJoinOf(group, request);
    shard_->Tick();
    SyncRequest sync;
    sync.caller = {{id, std::nullopt}, (**joined).generation};
    const SharedBytes whole = EncodeConsumerAssignment({{TopicId(1), {0, 1, 2, 3}}}, 3, *topics_);
    sync.assignments.push_back({id, assignment.size() == 0 ? whole : assignment});
    shard_->Sync(group, sync,
                 [](const SyncResult& result) { EXPECT_EQ(result.error, ErrorCode::kNone); });
    return **joined;
  }
  static SharedBytes Subscription() {
    protocol::ConsumerProtocolSubscription fields;
    fields.topics = {"orders"};
    return SharedBytes::Own(std::string("\0\3", 2) + wire::EncodeToString(fields, 3).value());
  }
  std::shared_ptr<std::optional<JoinResult>> SendJoinOf(const std::string& group,
                                                        const JoinRequest& request) {
    auto result = std::make_shared<std::optional<JoinResult>>();
    shard_->Join(group, request, [result](JoinResult answer) { *result = answer; });
    return result;
  }
};

}  // namespace gneiss::server
