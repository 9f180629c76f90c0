// SPDX-License-Identifier: Apache-2.0
// Stream threads join, leave, crash and lose responses while topics grow and the coordinator fails
// over. No task may ever run twice, and the group must converge once the faults stop.
#include <algorithm>
#include <random>
#include <set>
#include <vector>

#include "protocol/base/testing/simulation_seeds.h"
#include "server/coordinator/group/testing/streams_group_harness.h"

namespace gneiss::server {
namespace {

class StreamsSimulationTest : public StreamsGroupHarness,
                              public ::testing::WithParamInterface<unsigned> {
 protected:
  struct StreamThread {
    std::string id;
    std::string process;
    std::int32_t epoch = kJoinEpoch;
    TaskRoles running{};
    bool must_report = true;
  };

  unsigned Below(std::size_t bound) { return static_cast<unsigned>(random_() % bound); }

  void Beat(StreamThread& thread, bool loses_response) {
    const auto owned = thread.must_report ? std::optional(thread.running) : std::nullopt;
    const StreamsHeartbeatResult result =
        Send(thread.epoch == kJoinEpoch ? StreamsJoin(thread.id, thread.process)
                                        : StreamsBeat(thread.id, thread.epoch, owned));
    thread.must_report = loses_response || result.fields.active_tasks.has_value();
    if (loses_response) return;
    if (result.error != ErrorCode::kNone) {
      EXPECT_TRUE(result.error == ErrorCode::kFencedMemberEpoch ||
                  result.error == ErrorCode::kUnknownMemberId);
      thread = {thread.id, thread.process};
      return;
    }
    thread.epoch = result.fields.member_epoch;
    if (result.fields.active_tasks) thread.running = TasksIn(result.fields);
  }

  void Step(int step) {
    StreamThread& thread = threads_[Below(threads_.size())];
    const unsigned dice = Below(100);
    if (dice < 6) {
      if (dice < 4) Send(StreamsBeat(thread.id, kLeaveEpoch));
      thread = {"restarted" + std::to_string(step), thread.process};
    } else if (dice < 8) {
      FailOver();
    } else if (dice < 9) {
      SetPartitions(static_cast<std::int32_t>(++partitions_));
    } else if (dice < 11) {
      context_.config.standby_replicas = static_cast<std::int32_t>(Below(3));
    } else if (dice < 25) {
      Pass(Below(12'000));
    } else {
      Beat(thread, dice < 35);
    }
  }

  // An expired member may still run tasks, but cannot commit.
  void ExpectExclusiveTasks() {
    std::set<TaskId> active;
    std::set<std::pair<std::string, TaskId>> directories;
    for (const StreamThread& thread : threads_) {
      if (group_.data().members.Find(thread.id) == nullptr) continue;
      for (const auto& [task, role] : thread.running) {
        EXPECT_TRUE(directories.emplace(thread.process, task).second);
        EXPECT_TRUE(role != TaskRole::kActive || active.insert(task).second);
      }
    }
  }

  void ExpectCompleteAndBalanced() {
    std::map<TaskRole, std::size_t> totals;
    std::set<std::size_t> loads;
    std::set<std::string> processes;
    for (const StreamThread& thread : threads_) {
      const std::size_t before = totals[TaskRole::kActive];
      for (const auto& [task, role] : thread.running) ++totals[role];
      loads.insert(totals[TaskRole::kActive] - before);
      processes.insert(thread.process);
    }
    const auto replicas = static_cast<std::size_t>(context_.config.standby_replicas);
    EXPECT_EQ(totals[TaskRole::kActive], 2 * partitions_);
    EXPECT_EQ(totals[TaskRole::kStandby], partitions_ * std::min(replicas, processes.size() - 1));
    EXPECT_LE(*loads.rbegin() - *loads.begin(), 1U);
  }

  std::mt19937 random_{GetParam()};
  std::vector<StreamThread> threads_;
  std::size_t partitions_ = 2;
};

TEST_P(StreamsSimulationTest, TasksAreExclusiveAndTheGroupConverges) {
  context_.config = StreamsGroupConfig();
  for (unsigned left = 1 + Below(8); left > 0; --left) {
    threads_.push_back({"thread" + std::to_string(left), "process" + std::to_string(Below(4))});
  }
  for (int step = 0; step < 600 && !HasFailure(); ++step) {
    Step(step);
    ExpectExclusiveTasks();
  }
  for (int round = 0; round < 20; ++round) {
    for (StreamThread& thread : threads_) Beat(thread, false);
    ExpectExclusiveTasks();
    Pass(5000);
  }
  EXPECT_EQ(group_.state_name(), "Stable");
  ExpectCompleteAndBalanced();
}

INSTANTIATE_TEST_SUITE_P(Seeds, StreamsSimulationTest,
                         ::testing::ValuesIn(SimulationSeeds("GNEISS_STREAMS_GROUP", 60)));

}  // namespace

}  // namespace gneiss::server
