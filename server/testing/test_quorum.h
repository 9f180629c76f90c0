// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <type_traits>
#include <utility>

#include <gtest/gtest.h>

#include "server/cluster/controller/features.h"
#include "server/cluster/quorum/controller_core.h"
#include "server/cluster/quorum/term_plans.h"
#include "server/cluster/raft/testing/raft_test_cluster.h"

namespace gneiss::server {

// A request whose records a test makes. They may be split over batches.
struct ScriptedRequest {
  ControllerCore::Planner plan;
};

template <class Request>
Request WireRequest(const Request& request) {
  return request;
}
inline auto WireRequest(const ReceivedHeartbeat& heartbeat) { return heartbeat.request; }
inline auto WireRequest(const ScriptedRequest&) { return protocol::UnregisterBrokerRequest(); }

template <class Request>
using PlannedResponse =
    decltype(PlanRequest(std::declval<ControllerTerm&>(), {}, WireRequest(Request())).response);

// Calls `respond` with the response, when it comes.
template <class Request, class Respond>
void SendToCore(ControllerCore& core, const Request& request, Respond respond) {
  struct Messages {
    decltype(WireRequest(Request())) sent;
    PlannedResponse<Request> response{};
    ControllerRequest who{.version = PlannedResponse<Request>::kMaxVersion};
  };
  const auto kept = std::make_shared<Messages>(Messages{WireRequest(request)});
  if constexpr (std::is_same_v<Request, ReceivedHeartbeat>) {
    kept->who.connection = request.connection;
  }
  const ControllerCall call(kept->who, kept->sent, kept->response);
  auto done = [kept, respond = std::move(respond)]() mutable { respond(kept->response); };
  if constexpr (std::is_same_v<Request, ScriptedRequest>) {
    core.Execute(call, request.plan, Batching::kSplittable, std::move(done));
  } else {
    core.Serve(call, std::move(done));
  }
}

// TestQuorum is three real controllers, nodes 1 to 3, in simulated time, and the requests of their
// brokers. Threads: the test's.
class TestQuorum {
 public:
  struct Broker {
    Uuid incarnation = Uuid::Random();
    std::int64_t epoch = -1;
    std::shared_ptr<const void> connection = std::make_shared<int>();
    bool accepts_connections = true;
  };
  using MakeCore = std::function<std::shared_ptr<ControllerCore>(ControllerCore::Parts)>;

  explicit TestQuorum(std::uint32_t seed)
      : raft(3, seed, std::bind_front(&TestQuorum::MakeListener, this)) {
    config.quorum.emplace();
    config.controller.emplace();
    config.static_values["min.insync.replicas"] = "2";
  }

  void Start() {
    for (int node = 1; node <= 3; ++node)
      raft.options(node).election_timeout = config.controller->election_timeout;
    EXPECT_TRUE(raft.StartAll().has_value());
    AwaitLeader();
    cluster_id_ = raft.voter(leader()).cluster_id();
  }

  void AwaitLeader() {
    EXPECT_TRUE(raft.RunUntil([this] { return raft.leader().has_value(); }));
    raft.Settle();
  }
  int leader() const { return raft.leader().value(); }
  ControllerCore& core(int node) { return *cores_.at(node); }
  const MetadataImage& image() { return *core(leader()).image(); }

  // The response is filled in when it comes.
  template <class Request>
  auto Send(int node, const Request& request) {
    using Response = PlannedResponse<Request>;
    auto result = std::make_shared<std::optional<Response>>();
    SendToCore(core(node), request, [result](Response response) { *result = std::move(response); });
    return result;
  }
  template <class Request>
  auto Call(const Request& request) {
    const auto result = Send(leader(), request);
    raft.Settle();
    return result->value();
  }

  protocol::BrokerRegistrationRequest Registration(int id) {
    protocol::BrokerRegistrationRequest request;
    request.broker_id = id;
    request.cluster_id = cluster_id_;
    request.incarnation_id = brokers[id].incarnation;
    request.listeners.push_back({"PLAINTEXT", "simulated", static_cast<std::uint16_t>(id), 0});
    request.log_dirs.emplace_back().bytes.fill(static_cast<std::uint8_t>(id + 1));
    for (const auto& [name, min, max] : ControllerFeatures()) {
      if (has_gneiss_brokers || name != kUncleanRecoveryFeature)
        request.features.push_back({name, min, max});
    }
    return request;
  }

  ReceivedHeartbeat Heartbeat(int id) {
    ReceivedHeartbeat heartbeat{.request = {}, .connection = brokers[id].connection};
    heartbeat.request.broker_id = id;
    heartbeat.request.broker_epoch = heartbeat.request.current_metadata_offset = brokers[id].epoch;
    return heartbeat;
  }

  void AddBroker(int id) {
    brokers[id] = Broker();
    brokers[id].epoch = Call(Registration(id)).broker_epoch;
    EXPECT_FALSE(Call(Heartbeat(id)).is_fenced);
  }

  void KillBroker(int id) {
    brokers[id].connection.reset();
    brokers[id].accepts_connections = false;
  }

  static protocol::CreateTopicsRequest NewTopic(const std::string& name,
                                                std::vector<std::int32_t> replicas) {
    protocol::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.num_partitions = -1;
    topic.replication_factor = -1;
    topic.assignments.push_back({0, std::move(replicas)});
    return request;
  }

  BrokerConfig config;
  bool has_gneiss_brokers = true;
  std::map<int, Broker> brokers;
  MakeCore make_core = [](ControllerCore::Parts parts) {
    return std::make_shared<ControllerCore>(std::move(parts));
  };
  RaftTestCluster raft;

 private:
  std::shared_ptr<RaftListener> MakeListener(int node, RaftVoter& voter) {
    auto made = make_core({.config = config,
                           .voter = voter,
                           .clock = raft.clock(),
                           .prober = std::bind_front(&TestQuorum::Probe, this),
                           .defer = [](std::move_only_function<void()> task) { task(); },
                           .publish = [](const MetadataImagePtr&) {},
                           .batch_records_max = 1});
    cores_[node] = made.get();
    return made;
  }

  std::future<ProbeResult> Probe(const std::vector<HostPort>& addresses) {
    std::promise<ProbeResult> result;
    const HostPort& address = addresses.front();
    result.set_value(brokers[address.port].accepts_connections ? ProbeResult{.accepted_at = address}
                                                               : ProbeResult{.is_down = true});
    return result.get_future();
  }

  std::string cluster_id_;
  std::map<int, ControllerCore*> cores_;
};

}  // namespace gneiss::server
