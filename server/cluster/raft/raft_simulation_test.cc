// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>
#include <random>
#include <string>

#include <gtest/gtest.h>

#include "protocol/base/testing/simulation_seeds.h"
#include "server/cluster/raft/offline_store.h"
#include "server/cluster/raft/raft_peers.h"
#include "server/cluster/raft/stored_state.h"
#include "server/cluster/raft/testing/raft_test_cluster.h"
#include "server/cluster/raft/testing/record_list.h"

// Real voters and the real library under seeded faults. No offset may commit with two contents, no
// epoch may have two leaders, and the quorum must heal with every committed record.
namespace gneiss::server {
namespace {

using namespace std::chrono_literals;

// A safety rule that the environment defeats, to show that the simulation notices its absence.
enum class RaftRule {
  kNone,
  kSyncBeforeSending,
  kNewIdForAnEmptyDisk,
  kBootstrapNeedsAll,
  kPacketsNameTheirQuorum,
  kDamagedStoreIsSetAside,
  kSilentWhenDiskIsFull,
};

class RaftSimulation {
 public:
  RaftSimulation(std::uint32_t seed, RaftRule broken)
      : random_(seed),
        broken_(broken),
        size_(seed % 5 == 0 ? 5 : 3),
        cluster_(size_, seed, [this](int node, RaftVoter&) { return MakeList(node); }) {
    FLAGS_minloglevel = google::GLOG_FATAL;
    for (int node = 1; node <= size_; ++node) {
      nodes_.push_back(node);
      cluster_.options(node).cluster_id = "cluster";
      cluster_.options(node).election_timeout = 500ms;
      cluster_.options(node).snapshot_interval_bytes = seed % 2 == 0 ? 4000 : 100'000;
      cluster_.options(node).snapshot_chunk_bytes = 1000;
      cluster_.store(node).hides_errors = broken == RaftRule::kSilentWhenDiskIsFull;
    }
  }

  // The first violation, or nothing.
  std::string Run() {
    cluster_.network() = {.loss = 0.05, .duplication = 0.05, .delay = 0.2, .delay_max = 400ms};
    if (!cluster_.StartAll() || !cluster_.RunUntil([&] { return IsWhole(); }))
      return "no bootstrap";
    for (const int node : nodes_) first_images_[node] = cluster_.store(node).synced;
    StartStranger();
    for (int round = 0; round < 150 && violation_.empty(); ++round) {
      InjectFault(1 + Below(size_));
      AppendOnLeaders();
      cluster_.Run(RaftTestCluster::kStep * (1 + Below(12)));
      CheckNodes();
    }
    if (violation_.empty()) Heal();
    return violation_;
  }

  const std::map<Offset, SharedBytes>& committed() const { return committed_; }

 private:
  static constexpr int kStranger = 9;

  int Below(int bound) { return std::uniform_int_distribution(0, bound - 1)(random_); }
  void Require(bool holds, const std::string& violation) {
    if (!holds && violation_.empty()) violation_ = violation;
  }

  std::shared_ptr<RaftListener> MakeList(int node) {
    auto list = lists_[node] = std::make_shared<RecordList>();
    if (node == kStranger) return list;
    list->on_commit = [this](const RaftBatch& batch) {
      Require(committed_.emplace(batch.base_offset, batch.data).first->second == batch.data,
              "two contents at one offset");
      return Status();
    };
    list->on_leader_change = [this](const RaftLeader& leader) {
      if (leader.id < BrokerId(0)) return;
      Require(leaders_.emplace(leader.epoch, leader.id).first->second == leader.id,
              "two leaders in one epoch");
      Require(leader.id != BrokerId(kStranger), "the leader of another quorum");
    };
    return list;
  }

  // The leader of another quorum, with the same cluster id, a higher epoch and our addresses.
  void StartStranger() {
    SnapshotBuilder snapshot(Offset(1), LeaderEpoch(1), 0);
    ASSERT_TRUE(SeedQuorumStore(cluster_.store(kStranger), {.node_id = BrokerId(kStranger),
                                                            .cluster_id = "cluster",
                                                            .snapshot = snapshot.Finish(),
                                                            .epoch = LeaderEpoch(1000)}));
    ASSERT_TRUE(cluster_.Start(kStranger));
    if (broken_ != RaftRule::kPacketsNameTheirQuorum) return;
    const Uuid ours = LoadStoredState(cluster_.store(1))->identity->quorum_id;
    const Uuid theirs = LoadStoredState(cluster_.store(kStranger))->identity->quorum_id;
    cluster_.network().rewrite = [=](int, int to, SharedBytes& bytes) {
      RaftPacket packet = *DecodeRaftData<RaftPacket>(bytes);
      packet.sender.quorum_id = to == kStranger ? theirs : ours;
      bytes = EncodeRaftData(packet);
    };
  }

  // Every node runs, and knows every node's present directory as a voter.
  bool IsWhole() {
    if (!std::ranges::all_of(nodes_, [&](int node) { return cluster_.is_running(node); })) {
      return false;
    }
    return std::ranges::all_of(nodes_, [&](int node) {
      const RaftStatus status = cluster_.voter(node).status();
      return status.is_ready &&
             size_ == std::ranges::count_if(status.nodes, [&](const auto& other) {
               return other.is_voter &&
                      other.directory_id == cluster_.voter(other.id.value()).status().directory_id;
             });
    });
  }

  void CutPower(int node) {
    cluster_.Kill(node);
    cluster_.store(node).CutPower();
  }

  void Repair(int node) {
    cluster_.store(node).is_full = false;
    cluster_.Resume(node);
    if (!cluster_.is_running(node)) Require(cluster_.Start(node).has_value(), "a start failed");
  }

  void RepairAll() {
    cluster_.network().cut.clear();
    for (const int node : nodes_) Repair(node);
  }

  void InjectFault(int node) {
    const int fault = Below(100);
    cluster_.store(node).ignores_sync = broken_ == RaftRule::kSyncBeforeSending;
    if (fault < 3) {
      cluster_.Isolate(node);
    } else if (fault < 6) {
      cluster_.network().cut.emplace(node, 1 + Below(size_));
    } else if (fault < 10) {
      CutPower(node);
    } else if (fault < 11) {
      for (const int each : nodes_) CutPower(each);
    } else if (fault < 13) {
      cluster_.Pause(node);
    } else if (fault < 16) {
      cluster_.store(node).is_full = true;
    } else if (fault < 18 && cluster_.is_running(node)) {
      cluster_.voter(node).BeginShutdown();
      cluster_.Run(100ms);
      cluster_.Kill(node);
    } else if (fault < 26 && IsWhole()) {
      LoseDisk(node);
    } else if (fault >= 88) {
      RepairAll();
    } else if (fault >= 50) {
      Repair(node);
    }
  }

  void LoseDisk(int node) {
    cluster_.Kill(node);
    MemoryQuorumStore& store = cluster_.store(node);
    const bool is_wiped = Below(2) == 0;
    if (broken_ ==
        (is_wiped ? RaftRule::kNewIdForAnEmptyDisk : RaftRule::kDamagedStoreIsSetAside)) {
      first_images_[node].identity = store.written.identity;
      store.written = store.synced = first_images_[node];
    } else if (is_wiped) {
      store.Wipe();
    } else {
      store.is_corrupt = true;
    }
    is_corrupt_[node] = store.is_corrupt;
    store.was_set_aside = false;
    if (is_wiped && broken_ == RaftRule::kBootstrapNeedsAll) {
      cluster_.options(node).voters = {{BrokerId(node), RaftTestCluster::AddressOf(node)}};
    }
  }

  void AppendOnLeaders() {
    for (const int node : nodes_) {
      if (!cluster_.is_running(node) || !cluster_.voter(node).leader().is_self) continue;
      for (int batches = Below(3); batches > 0; --batches) {
        const std::vector<std::string> values{std::to_string(++appended_)};
        Require(cluster_.voter(node).Append(values).has_value(), "a leader refuses an append");
      }
    }
  }

  void CheckNodes() {
    if (broken_ != RaftRule::kNone) return;  // then only harm counts, not its detection
    for (const int node : nodes_) {
      Require(is_corrupt_[node] || !cluster_.store(node).was_set_aside, "a sound store set aside");
      if (!cluster_.is_running(node)) continue;
      const RaftStatus status = cluster_.voter(node).status();
      Require(!cluster_.voter(node).failure() && !status.waiting_for.contains("library"),
              status.waiting_for);
    }
  }

  void Heal() {
    cluster_.network() = {};
    RepairAll();
    cluster_.Run(4s);
    Require(cluster_.RunUntil([&] { return IsWhole(); }), "the quorum does not heal");
    AppendOnLeaders();
    cluster_.Run(1s);
    CheckNodes();
    std::vector<std::string> values;
    for (const auto& [offset, batch] : committed_) {
      for (const std::string& value : RecordValuesIn(batch)) values.push_back(value);
    }
    for (const int node : nodes_) Require(lists_[node]->values == values, "records were lost");
  }

  std::mt19937 random_;
  const RaftRule broken_;
  const int size_;
  std::vector<int> nodes_;
  std::map<int, std::shared_ptr<RecordList>> lists_;
  std::map<int, engine::QuorumState> first_images_;
  std::map<int, bool> is_corrupt_;
  std::map<Offset, SharedBytes> committed_;
  std::map<LeaderEpoch, BrokerId> leaders_;
  int appended_ = 0;
  std::string violation_;
  RaftTestCluster cluster_;
};

TEST(RaftSimulationTest, KeepsEveryCommittedRecordAndHeals) {
  ForEachSeed("GNEISS_RAFT", 40, [](std::uint32_t seed) {
    EXPECT_EQ(RaftSimulation(seed, RaftRule::kNone).Run(), "");
  });
}

TEST(RaftSimulationTest, ASeedGivesTheSameRun) {
  const auto run = [] {
    RaftSimulation simulation(7, RaftRule::kNone);
    EXPECT_EQ(simulation.Run(), "");
    EXPECT_GT(simulation.committed().size(), 20U);
    return simulation.committed();
  };
  EXPECT_TRUE(run() == run());
}

TEST(RaftSimulationTest, NoticesEachBrokenRule) {
  using enum RaftRule;
  for (const RaftRule rule :
       {kSyncBeforeSending, kNewIdForAnEmptyDisk, kBootstrapNeedsAll, kPacketsNameTheirQuorum,
        kDamagedStoreIsSetAside, kSilentWhenDiskIsFull}) {
    std::string violation;
    std::uint32_t seed = 0;
    while (violation.empty() && seed < 500) violation = RaftSimulation(++seed, rule).Run();
    std::cout << "rule " << std::to_underlying(rule) << ", seed " << seed << ": " << violation
              << '\n';
    EXPECT_NE(violation, "");
    EXPECT_EQ(RaftSimulation(seed, kNone).Run(), "") << "it is not for the rule";
  }
}

}  // namespace
}  // namespace gneiss::server
