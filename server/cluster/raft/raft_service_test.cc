// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/raft_service.h"

#include <array>
#include <future>

#include <gtest/gtest.h>

#include "engine/testing/temp_dir.h"
#include "server/cluster/raft/quorum_probe.h"
#include "server/cluster/raft/testing/record_list.h"
#include "server/testing/fake_node.h"

namespace gneiss::server {
namespace {

using protocol::RaftExchangeRequest;
using protocol::RaftExchangeResponse;

// Three services with real stores and sockets. Each new leader appends one record.
class RaftServiceTest : public ::testing::Test {
 protected:
  struct Node {
    RecordList list;
    std::unique_ptr<RaftService> service;
    testing::FakeNode server;
  };

  void SetUp() override {
    RaftOptions options;
    for (const int id : {0, 1, 2}) options.voters[BrokerId(id)] = NodeOf(id).server.address();
    for (const int id : {0, 1, 2}) {
      options.node_id = BrokerId(id);
      StartNode(NodeOf(id), options);
    }
  }

  void StartNode(Node& node, const RaftOptions& options) {
    node.service = std::make_unique<RaftService>(
        options, engine::MakeQuorumStore(dir_ / std::to_string(options.node_id.value())),
        PeerOptions(), [](const Error& error) { ADD_FAILURE() << error.detail; });
    node.list.on_leader_change = [this, &node](const RaftLeader& leader) {
      if (!leader.is_self) return;
      const MutexLock lock(mutex_);
      leader_ = leader.id.value();
      EXPECT_TRUE(node.service->voter().Append(std::vector<std::string>{"elected"}));
    };
    node.list.on_commit = [this, &node](const RaftBatch&) {
      const MutexLock lock(mutex_);
      record_counts_[&node] = node.list.values.size();
      changed_.NotifyAll();
      return Status();
    };
    node.server.On<RaftExchangeRequest, RaftExchangeResponse>(
        [&node](const RaftExchangeRequest& request, std::int16_t) {
          const auto response = std::make_shared<std::promise<RaftExchangeResponse>>();
          auto future = response->get_future();
          node.service->Handle(request, [response](auto r) { response->set_value(std::move(r)); });
          return future.get();
        });
    ASSERT_TRUE(node.service->Start(node.list));
  }

  // Returns the leader once `nodes` nodes have `records` records; -1 if they never do.
  int AwaitRecords(std::size_t records, int nodes) {
    const MutexLock lock(mutex_);
    const auto has_them = [&](const auto& entry) { return entry.second >= records; };
    while (std::ranges::count_if(record_counts_, has_them) < nodes) {
      if (!changed_.WaitFor(mutex_, std::chrono::seconds(60))) return -1;
    }
    return leader_;
  }

  Node& NodeOf(int id) { return nodes_.at(static_cast<std::size_t>(id)); }

  engine::testing::TempDir dir_;
  Mutex mutex_;
  CondVar changed_;
  int leader_ GUARDED_BY(mutex_) = -1;
  std::map<const Node*, std::size_t> record_counts_ GUARDED_BY(mutex_);
  std::array<Node, 3> nodes_;
};

TEST_F(RaftServiceTest, BootstrapsAndElectsAnotherLeaderAfterAStop) {
  const int first = AwaitRecords(1, 3);
  Node& node = NodeOf(first);
  const QuorumProbe probe = ProbeQuorum(node.server.address(), {}).value();
  EXPECT_TRUE(probe.has_quorum);
  EXPECT_EQ(probe.node_id, BrokerId(first));

  node.service->Stop();
  EXPECT_EQ(node.service->status().role, RaftRole::kOffline);
  EXPECT_FALSE(ProbeQuorum(node.server.address(), {})) << "a late request gets an error";
  node.server.Stop();
  EXPECT_NE(&NodeOf(AwaitRecords(2, 2)), &node);
}

}  // namespace
}  // namespace gneiss::server
