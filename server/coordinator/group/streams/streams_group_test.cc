// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/streams/streams_group.h"

#include "server/coordinator/group/testing/streams_group_harness.h"

namespace gneiss::server {
namespace {

class StreamsGroupTest : public StreamsGroupHarness {
 protected:
  // The epoch and the tasks, standbys in parentheses.
  static std::string Told(const StreamsHeartbeatResult& result) {
    std::string text = std::to_string(result.fields.member_epoch) + ":";
    if (!result.fields.active_tasks) return text + " unchanged";
    for (const auto& [task, role] : TasksIn(result.fields)) {
      const std::string name = task.subtopology + "_" + std::to_string(task.partition);
      text += role == TaskRole::kActive ? " " + name : " (" + name + ")";
    }
    return text;
  }
  static std::string Codes(const StreamsHeartbeatResult& result) {
    std::string codes;
    for (const auto& status : *result.fields.status) codes += std::to_string(status.status_code);
    return codes;
  }
  // "a" has epoch 2 and must revoke half of its tasks for "b". Returns the tasks that it keeps.
  TaskRoles BeginRebalance() {
    EXPECT_EQ(Told(Send(StreamsJoin("a", "p"))), "2: 0_0 0_1 1_0 1_1");
    EXPECT_EQ(Told(Send(StreamsJoin("b", "q"))), "3: (1_0)");
    const StreamsHeartbeatResult result = Send(StreamsBeat("a", 2));
    EXPECT_EQ(Told(result), "2: 0_0 1_0 (1_1)");
    return TasksIn(result.fields);
  }
  ErrorCode Commit(const std::string& member, std::int32_t epoch, std::int32_t partition) {
    CommitRequest request;
    request.caller = {{member, std::nullopt}, epoch};
    request.items.emplace_back().tp = {"rep", PartitionId(partition)};
    return group_.CheckCommit(request);
  }
  StreamsHeartbeatResult SendStatic(StreamsHeartbeatRequest request) {
    request.fields.instance_id = "instance";
    return Send(request);
  }
};

TEST_F(StreamsGroupTest, TasksMoveOnlyAfterRevocation) {
  const TaskRoles kept = BeginRebalance();
  FailOver();
  EXPECT_EQ(Told(Send(StreamsBeat("a", 2))), "2: unchanged");
  EXPECT_EQ(Told(Send(StreamsBeat("b", 3))), "3: unchanged");
  EXPECT_EQ(Told(Send(StreamsBeat("a", 2, kept))), "3: unchanged");
  EXPECT_EQ(Told(Send(StreamsBeat("b", 3))), "3: 0_1 (1_0) 1_1");
  EXPECT_EQ(group_.state_name(), "Stable");
  records_written_ = 0;
  Send(StreamsBeat("a", 3, kept));
  EXPECT_EQ(records_written_, 0U);
}

TEST_F(StreamsGroupTest, MemberThatDoesNotRevokeIsRemoved) {
  BeginRebalance();
  Pass(30'000);
  EXPECT_EQ(Send(StreamsBeat("a", 2)).error, ErrorCode::kUnknownMemberId);
  EXPECT_EQ(Told(Send(StreamsBeat("b", 3))), "4: 0_0 0_1 1_0 1_1");
}

TEST_F(StreamsGroupTest, OlderEpochIsJudgedByTask) {
  const TaskRoles kept = BeginRebalance();
  Send(StreamsBeat("a", 2, kept));
  EXPECT_EQ(Commit("a", 2, 0), ErrorCode::kNone);
  EXPECT_EQ(Commit("a", 2, 1), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(Commit("a", 1, 0), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(Commit("a", 4, 0), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(Commit("", -1, 0), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(Send(StreamsBeat("a", 2)).error, ErrorCode::kFencedMemberEpoch);
  EXPECT_EQ(Send(StreamsBeat("a", 2, kept)).error, ErrorCode::kNone);
}

TEST_F(StreamsGroupTest, RestartedProcessesGetTheirStateBackAfterTheInitialDelay) {
  context_.config.initial_rebalance_delay = std::chrono::seconds(3);
  context_.config.standby_replicas = 0;
  StreamsHeartbeatRequest join = StreamsJoin("b", "q");
  join.fields.task_offsets.emplace().push_back({"1", 0, 500});
  join.fields.task_offsets->push_back({"1", 1, 500});
  EXPECT_EQ(Told(Send(StreamsJoin("a", "p"))), "1:");
  EXPECT_EQ(Codes(Send(join)), "5");
  Pass(3000);
  EXPECT_EQ(Told(Send(StreamsBeat("b", 1))), "3: 1_0 1_1");
}

TEST_F(StreamsGroupTest, StaticMemberReturnsWithoutRebalance) {
  SendStatic(StreamsJoin("a", "p"));
  EXPECT_EQ(SendStatic(StreamsJoin("b", "p")).error, ErrorCode::kUnreleasedInstanceId);
  SendStatic(StreamsBeat("a", kStaticLeaveEpoch));
  EXPECT_EQ(Told(SendStatic(StreamsJoin("b", "p"))), "2: 0_0 0_1 1_0 1_1");
  FailOver();
  EXPECT_EQ(SendStatic(StreamsBeat("a", 2)).error, ErrorCode::kFencedInstanceId);
}

// An instance that has lost its state directory has a new process id, and its threads return one
// by one.
TEST_F(StreamsGroupTest, StaticMemberInANewProcessWaitsForTasksHeldThere) {
  SendStatic(StreamsJoin("a", "p"));
  SendStatic(StreamsBeat("a", kStaticLeaveEpoch));
  EXPECT_EQ(Told(Send(StreamsJoin("b", "q"))), "3: (1_0)");
  EXPECT_EQ(Told(SendStatic(StreamsJoin("c", "q"))), "4: 0_0");
  Send(StreamsBeat("b", 3, TaskRoles()));
  EXPECT_EQ(Told(SendStatic(StreamsBeat("c", 4))), "4: 0_0 1_0");
}

TEST_F(StreamsGroupTest, GrownSourceTopicRevokesTasksAndEndpointPartitions) {
  StreamsHeartbeatRequest join = StreamsJoin("a", "p");
  join.fields.user_endpoint = protocol::StreamsGroupHeartbeatRequest::Endpoint{"host", 80};
  const auto joined = Send(join).fields;
  EXPECT_EQ(joined.partitions_by_user_endpoint.value().at(0).active_partitions.size(), 2U);
  StreamsHeartbeatRequest beat = StreamsBeat("a", 2);
  beat.fields.endpoint_information_epoch = joined.endpoint_information_epoch;
  EXPECT_FALSE(Send(beat).fields.partitions_by_user_endpoint.has_value());
  topics_->Set("in", 1, 3);
  const StreamsHeartbeatResult result = Send(beat);
  EXPECT_EQ(Codes(result), "2");
  EXPECT_EQ(Told(result), "2:");
  EXPECT_TRUE(result.fields.partitions_by_user_endpoint.value().at(0).active_partitions.empty());
  EXPECT_EQ(group_.state_name(), "NotReady");
}

TEST_F(StreamsGroupTest, ShutdownRequestLastsUntilTheGroupIsEmpty) {
  BeginRebalance();
  StreamsHeartbeatRequest leave = StreamsBeat("a", kLeaveEpoch);
  leave.fields.shutdown_application = true;
  Send(leave);
  EXPECT_EQ(Codes(Send(StreamsBeat("b", 3))), "4");
  Pass(45'000);
  EXPECT_EQ(Codes(Send(StreamsJoin("c", "p"))), "");
}

TEST_F(StreamsGroupTest, RejectedHeartbeatsWriteNothing) {
  Send(StreamsJoin("a", "p"));
  records_written_ = 0;
  StreamsHeartbeatRequest changed = StreamsJoin("b", "q");
  changed.topology->subtopologies.pop_back();
  EXPECT_EQ(Send(changed).error, ErrorCode::kInvalidRequest);
  EXPECT_EQ(Send(StreamsJoin(std::string(40'000, 'b'), "q")).error, ErrorCode::kInvalidRequest);
  const TaskRoles unknown{{TaskId{"1", 2}, TaskRole::kActive}};
  EXPECT_EQ(Send(StreamsBeat("a", 2, unknown)).error, ErrorCode::kInvalidRequest);
  context_.config.size_max = 1;
  EXPECT_EQ(Send(StreamsJoin("b", "q")).error, ErrorCode::kGroupMaxSizeReached);
  EXPECT_EQ(records_written_, 0U);
}

TEST_F(StreamsGroupTest, TombstonesAreInKafkasOrder) {
  Send(StreamsJoin("a", "p"));
  const auto encoded = EncodeStreamsRecords("g", nullptr, AllStreamsKeys(group_.data()), 1000);
  std::vector<int> types;
  for (const CoordinatorRecord& record : encoded.records) types.push_back(record.key.at(1));
  EXPECT_EQ(types, (std::vector<int>{22, 21, 19, 20, 17, 23}));
}

}  // namespace

}  // namespace gneiss::server
