// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <random>
#include <set>
#include <string>
#include <utility>

#include <glog/logging.h>
#include <gtest/gtest.h>

#include "protocol/base/testing/simulation_seeds.h"
#include "server/cluster/member/log_end_reporter.h"
#include "server/testing/replication/simulation.h"
#include "server/testing/test_quorum.h"

// The replication simulation, which checks acknowledged records, under three real controllers on
// the real Raft library. The voters are killed, paused, isolated and wiped, and lose power.
// Each safeguard is bypassed once, from outside the controller, and some seed has to notice.

namespace gneiss::server {
namespace {

using std::chrono::milliseconds;

enum class Safeguard {
  kNone,
  kResignationDropsState,
  kResponseAfterCommit,
  kAlterPartitionPassesLog,
  kCommitAfterPause,
  kSessionsRunOnTicks,
  kLongestLogLeads,
  kMinIsrIsInLog,
  kReplayBeforeAppend,
  kBrokerRecordComesLast,
};

constexpr int kSteadyBroker = 9;  // has no replica, and never misses a heartbeat
constexpr milliseconds kSimulatedElectionTimeout{500};

class NeverResigningCore : public ControllerCore {
 public:
  using ControllerCore::ControllerCore;
  void OnLeaderChange(const RaftLeader& leader) override {
    if (leader.is_self) ControllerCore::OnLeaderChange(leader);
  }
};

class StoppedClock : public Clock {
 public:
  TimestampMs WallMs() const override { return 0; }
  TimePoint Now() const override { return {}; }
};

class SimulatedQuorum final : public testing::PartitionController {
 public:
  SimulatedQuorum(std::uint32_t seed, Safeguard bypassed)
      : bypassed_(bypassed), random_(seed), quorum_(seed) {
    quorum_.config.quorum->session_timeout = milliseconds(1500);
    quorum_.config.controller->election_timeout = kSimulatedElectionTimeout;
    quorum_.config.controller->leader_imbalance_check_interval = std::chrono::seconds(2);
    quorum_.has_gneiss_brokers = !Off(Safeguard::kLongestLogLeads);
    quorum_.make_core = std::bind_front(&SimulatedQuorum::MakeCore, this);
    for (int node = 1; node <= 3; ++node) raft().options(node).snapshot_interval_bytes = 4096;
    quorum_.Start();
    for (const int id : {0, 1, 2, kSteadyBroker}) quorum_.AddBroker(id);
    topic_id_ = quorum_.Call(TestQuorum::NewTopic("t", {0, 1, 2})).topics.front().topic_id;
    quorum_.config.static_values["min.insync.replicas"] = "3";  // the brokers use 2
    if (Off(Safeguard::kMinIsrIsInLog)) {
      quorum_.Call(ScriptedRequest{[](ControllerTerm&) {
        const auto type = static_cast<std::int8_t>(ConfigResourceType::kBroker);
        return std::vector<MetadataRecord>{
            protocol::ConfigRecord{type, "", "min.insync.replicas", std::nullopt}};
      }});
    }
    raft().network() = {
        .loss = 0.01, .duplication = 0.01, .delay = 0.05, .delay_max = milliseconds(100)};
  }

  // Completes all requests. Returns what went wrong first; empty: nothing.
  std::string Finish() {
    for (int node = 1; node <= 3; ++node) Kill(node);
    return problem_;
  }

  const std::vector<testing::SimulatedImage>& images() const override { return images_; }
  bool elects_longest_log() const override { return true; }

  void Fence(int id) override {
    Ask(Target(), ScriptedRequest{[this, id](ControllerTerm& term) {
          auto records = PlanFenceBroker(term.image(), term.ContextOf(), BrokerId(id));
          if (Off(Safeguard::kBrokerRecordComesLast)) std::ranges::reverse(records);
          return records;
        }});
  }

  void OnProcessEnded(int id) override { quorum_.KillBroker(id); }

  std::optional<std::int64_t> Register(int id, std::optional<std::int64_t> previous) override {
    TestQuorum::Broker& broker = quorum_.brokers[id];
    if (broker.connection == nullptr) broker = TestQuorum::Broker();
    if (broker.epoch >= 0) return broker.epoch;
    auto request = quorum_.Registration(id);
    request.previous_broker_epoch = previous.value_or(-1);
    Ask(Target(), request, [&broker, incarnation = broker.incarnation](const auto& response) {
      if (response.error_code == 0 && broker.incarnation == incarnation)
        broker.epoch = response.broker_epoch;
    });
    return std::nullopt;
  }

  void Unfence(int id, std::int64_t) override { Ask(Target(), quorum_.Heartbeat(id)); }

  void ReportLogEnd(int id, std::int64_t broker_epoch, const engine::PartitionLog& log,
                    LeaderEpoch current) override {
    protocol::ReportLogEndsRequest request{id, broker_epoch, {DescribeLogEnd(log, current)}};
    request.partitions.front().topic_id = topic_id_;
    Ask(Target(), request);
  }

  void AlterPartition(int sender, std::int64_t broker_epoch, const IsrProposal& asked,
                      IsrResponder respond) override {
    protocol::AlterPartitionRequest request{sender, broker_epoch, {{topic_id_, {}}}};
    auto& partition = request.topics.front().partitions.emplace_back();
    partition.leader_epoch = asked.leader_epoch.value();
    partition.partition_epoch = asked.partition_epoch;
    for (const auto& [id, epoch] : asked.isr)
      partition.new_isr_with_epochs.push_back({id.value(), epoch});
    const int node = Target();
    if (!Serves(node)) return respond(std::nullopt);
    Ask(node, request, [respond](const protocol::AlterPartitionResponse& response) {
      if (response.error_code != 0) return respond(std::nullopt);
      const auto& result = response.topics.front().partitions.front();
      respond(IsrAnswer{.error = protocol::ErrorCodeFromWire(result.error_code),
                        .leader_epoch = LeaderEpoch(result.leader_epoch),
                        .partition_epoch = result.partition_epoch,
                        .isr = std::vector<BrokerId>(result.isr.begin(), result.isr.end())});
    });
  }

  void Pass(milliseconds time) override {
    for (owed_ += time; owed_ >= RaftTestCluster::kStep && problem_.empty();
         owed_ -= RaftTestCluster::kStep) {
      for (int node = 1; node <= 3; ++node) Audit(node);
      if (!is_healed_ && OneIn(200)) InjectFault(Target());
      if (OneIn(40)) Repair();
      raft().Run(RaftTestCluster::kStep);
    }
  }

  void Heal() override {
    is_healed_ = true;
    raft().network() = {};
    Repair();
  }

 private:
  bool Off(Safeguard safeguard) const { return bypassed_ == safeguard; }
  bool OneIn(unsigned count) { return random_() % count == 0; }
  RaftTestCluster& raft() { return quorum_.raft; }
  bool Serves(int node) { return raft().is_running(node) && !paused_at_.contains(node); }
  void Blame(const std::string& what) {
    if (problem_.empty()) problem_ = what;
  }

  int Target() {
    const int any = static_cast<int>(random_() % 3) + 1;
    return OneIn(5) ? any : raft().leader().value_or(any);
  }

  template <class Request, class Respond>
  void Ask(int node, const Request& request, Respond respond) {
    if (Serves(node)) SendToCore(quorum_.core(node), request, std::move(respond));
  }
  template <class Request>
  void Ask(int node, const Request& request) {
    Ask(node, request, [](const auto&) {});
  }

  std::shared_ptr<ControllerCore> MakeCore(const ControllerCore::Parts& given) {
    ControllerCore::Parts parts{
        .config = given.config,
        .voter = given.voter,
        .clock = Off(Safeguard::kCommitAfterPause) ? stopped_clock_ : given.clock,
        .prober = given.prober,
        .defer = given.defer,
        .publish = [this](const MetadataImagePtr& image) { OnImage(image); },
        .batch_records_max = given.batch_records_max};
    if (Off(Safeguard::kResignationDropsState)) return std::make_shared<NeverResigningCore>(parts);
    return std::make_shared<ControllerCore>(parts);
  }

  // ---- What must hold ----

  void OnImage(const MetadataImagePtr& image) {
    const auto topic = image->FindTopic("t");
    if (topic == nullptr) return;
    const auto [first, is_new] = committed_.emplace(image->offset(), image);
    if (first->second->brokers() != image->brokers() || *first->second->FindTopic("t") != *topic) {
      Blame("two voters have different metadata at one offset");
    }
    if (!is_new) return;
    if (image->FindBroker(BrokerId(kSteadyBroker))->fenced) Blame("a live broker is fenced");
    testing::SimulatedImage next{.partition = topic->partitions.front()};
    for (std::size_t id = 0; id < next.fenced.size(); ++id) {
      const BrokerImage& broker = *image->FindBroker(BrokerId(static_cast<int>(id)));
      next.broker_epochs.at(id) = broker.epoch;
      next.fenced.at(id) = broker.fenced;
      if (broker.fenced && next.partition.IsInSync(broker.id) && !images_.empty() &&
          !now().fenced.at(id)) {
        Blame("a broker is fenced and still in the ISR");
      }
    }
    if (images_.empty() || next != now()) images_.push_back(std::move(next));
  }

  // Requests whose responses can be checked on their own.
  void Audit(int node) {
    if (!Serves(node)) return;
    if (const auto& failure = raft().voter(node).failure())
      return Blame("a voter has stopped: " + failure->detail);
    Ask(node, quorum_.Heartbeat(kSteadyBroker));
    if (OneIn(50)) AllocateProducerIds(node);
    if (OneIn(200)) ProposeInvalidRecord(node);
    if (!OneIn(10) && raft().leader() == node) return;
    const protocol::AlterPartitionRequest rejected{kSteadyBroker, 0, {}};
    if (!Off(Safeguard::kAlterPartitionPassesLog)) return ExpectCurrentResponse(node, rejected);
    ExpectCurrentResponse(node, ScriptedRequest{[rejected](ControllerTerm& term) {
                            return PlanAlterPartition(term.image(), term.ContextOf(),
                                                      protocol::AlterPartitionRequest::kMaxVersion,
                                                      rejected)
                                .records;
                          }});
  }

  template <class Request>
  void ExpectCurrentResponse(int node, const Request& request) {
    Ask(node, request, [this, node, known = committed_.rbegin()->first](const auto& response) {
      if (response.error_code == ToWire(ErrorCode::kNotController)) return;
      if (quorum_.core(node).image()->offset() < known) Blame("a deposed controller has responded");
    });
  }

  void AllocateProducerIds(int node) {
    const protocol::AllocateProducerIdsRequest request{kSteadyBroker,
                                                       quorum_.brokers[kSteadyBroker].epoch};
    const auto take = [this](const protocol::AllocateProducerIdsResponse& response) {
      if (response.error_code == 0 && !producer_ids_.insert(response.producer_id_start).second) {
        Blame("producer ids are allocated twice");
      }
    };
    if (!Off(Safeguard::kResponseAfterCommit)) return Ask(node, request, take);
    Ask(node, ScriptedRequest{[request, take](ControllerTerm& term) {
          const auto plan = PlanRequest(term, {}, request);
          take(plan.response);
          return plan.records;
        }});
  }

  void ProposeInvalidRecord(int node) {
    const MetadataRecord invalid = protocol::PartitionChangeRecord();
    if (Off(Safeguard::kReplayBeforeAppend)) {
      static_cast<void>(
          raft().voter(node).Append(std::vector{EncodeMetadataRecord(invalid).value()}));
    } else {
      Ask(node, ScriptedRequest{[invalid](ControllerTerm&) { return std::vector{invalid}; }});
    }
  }

  // ---- Faults ----

  void InjectFault(int target) {
    const auto kind = random_() % 7;
    if (kind < 2) return raft().Isolate(target);
    if (kind == 2) return Wipe(target);
    const bool hits_all = OneIn(4);
    for (int node = 1; node <= 3; ++node) {
      if ((node != target && !hits_all) || !Serves(node)) continue;
      if (kind < 5) {
        Kill(node);
        raft().store(node).CutPower();
      } else {
        raft().Pause(node);
        paused_at_[node] = raft().clock().Now();
      }
    }
  }

  // Once in a run: a second disk may be lost only when the first has been replaced.
  void Wipe(int node) {
    if (!Serves(node) || std::exchange(has_wiped_, true)) return;
    Kill(node);
    raft().store(node).Wipe();
  }

  void Kill(int node) {
    if (raft().is_running(node)) raft().Kill(node);
  }

  void Repair() {
    raft().network().cut.clear();
    for (const auto& [node, since] : std::exchange(paused_at_, {})) {
      raft().Resume(node);
      const auto pause = raft().clock().Now() - since;
      if (pause >= kSimulatedElectionTimeout)
        ExpectCurrentResponse(node, quorum_.Heartbeat(kSteadyBroker));
      if (!Off(Safeguard::kSessionsRunOnTicks)) continue;
      for (auto missed = pause / kRaftTick; missed > 0; --missed) quorum_.core(node).OnTick();
    }
    if (const Status started = raft().StartAll(); !started)
      Blame("a voter does not start: " + started.error().detail);
  }

  const Safeguard bypassed_;
  std::mt19937 random_;
  StoppedClock stopped_clock_;
  Uuid topic_id_;
  milliseconds owed_{0};
  std::map<int, TimePoint> paused_at_;
  bool has_wiped_ = false;
  bool is_healed_ = false;
  std::map<Offset, MetadataImagePtr> committed_;
  std::vector<testing::SimulatedImage> images_;
  std::set<std::int64_t> producer_ids_;
  std::string problem_;
  TestQuorum quorum_;
};

struct SimulationResult {
  std::string problem;
  std::size_t acknowledged = 0;
};

SimulationResult Simulate(std::uint32_t seed, Safeguard bypassed) {
  const int log_level = std::exchange(FLAGS_minloglevel, google::GLOG_FATAL);
  SimulatedQuorum quorum(seed, bypassed);
  replication_simulation::Coverage reached;
  const std::string of_brokers = replication_simulation::Simulate(
      {.seed = seed, .duration = std::chrono::seconds(12), .controller = &quorum}, reached);
  const std::string of_quorum = quorum.Finish();
  FLAGS_minloglevel = log_level;
  return {of_quorum.empty() ? of_brokers : of_quorum,
          static_cast<std::size_t>(reached.acknowledged)};
}

TEST(QuorumSimulationTest, NoAcknowledgedRecordIsLostWhateverFails) {
  std::size_t acknowledged = 0;
  std::size_t runs = 0;
  ForEachSeed("GNEISS_QUORUM", 40, [&](std::uint32_t seed) {
    const SimulationResult result = Simulate(seed, Safeguard::kNone);
    EXPECT_EQ(result.problem, "");
    acknowledged += result.acknowledged;
    ++runs;
  });
  RecordProperty("acknowledged", static_cast<int>(acknowledged));
  EXPECT_GT(acknowledged, 3 * runs);
}

struct Bypass {
  const char* name;
  Safeguard safeguard;
  std::uint32_t first_seed;  // one that has noticed it before, which shortens the search
};

class BypassedSafeguardTest : public ::testing::TestWithParam<Bypass> {};

TEST_P(BypassedSafeguardTest, IsNoticed) {
  for (std::uint32_t seed = GetParam().first_seed; seed <= 1000; ++seed) {
    const std::string problem = Simulate(seed, GetParam().safeguard).problem;
    if (problem.empty()) continue;
    RecordProperty("seed", static_cast<int>(seed));
    RecordProperty("problem", problem);
    EXPECT_EQ(Simulate(seed, Safeguard::kNone).problem, "");
    return;
  }
  FAIL() << "nothing goes wrong without the safeguard";
}

INSTANTIATE_TEST_SUITE_P(
    Each, BypassedSafeguardTest,
    ::testing::Values(Bypass{"ResignationDropsState", Safeguard::kResignationDropsState, 4},
                      Bypass{"ResponseAfterCommit", Safeguard::kResponseAfterCommit, 2},
                      Bypass{"AlterPartitionPassesLog", Safeguard::kAlterPartitionPassesLog, 112},
                      Bypass{"CommitAfterPause", Safeguard::kCommitAfterPause, 4},
                      Bypass{"SessionsRunOnTicks", Safeguard::kSessionsRunOnTicks, 45},
                      Bypass{"LongestLogLeads", Safeguard::kLongestLogLeads, 42},
                      Bypass{"MinIsrIsInLog", Safeguard::kMinIsrIsInLog, 8},
                      Bypass{"ReplayBeforeAppend", Safeguard::kReplayBeforeAppend, 1},
                      Bypass{"BrokerRecordComesLast", Safeguard::kBrokerRecordComesLast, 1}),
    [](const auto& tested) { return std::string(tested.param.name); });

}  // namespace
}  // namespace gneiss::server
