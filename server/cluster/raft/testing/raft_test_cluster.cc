// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/testing/raft_test_cluster.h"

#include <string>
#include <vector>

#include <glog/logging.h>

#include "server/cluster/raft/raft_library.h"

namespace gneiss::server {

// The port of a node is its id.
struct RaftTestCluster::Node final : RaftTransport {
  Node(RaftTestCluster& owner, int node_id) : cluster(owner), id(node_id) {}

  void SetPeers(const std::vector<HostPort>& addresses) override {
    auto before = std::exchange(links, {});
    for (const HostPort& address : addresses) links[address.port] = before[address.port];
  }
  void Send(const HostPort& address, SharedBytes packet) override {
    if (links.contains(address.port)) cluster.SendRequest(id, address.port, packet);
  }
  void RetryNow() override {}
  void Reconnect(const HostPort& address) override { links[address.port] = 0; }
  int TargetOf(int name) const { return misdirected.contains(name) ? misdirected.at(name) : name; }

  bool is_awake() const { return voter != nullptr && !is_paused; }

  RaftTestCluster& cluster;
  const int id;
  RaftOptions options;
  MemoryQuorumStore store;
  std::unique_ptr<RaftVoter> voter;
  std::shared_ptr<RaftListener> listener;
  std::map<int, int> links;        // to the incarnation that it is connected to; 0: none
  std::map<int, int> misdirected;  // the stale names, as each link has resolved its own
  std::vector<Delivery> held;
  int incarnation = 0;
  std::uint64_t steps = 0;
  bool is_paused = false;
};

RaftTestCluster::RaftTestCluster(int voter_count, std::uint32_t seed, ListenerFactory make_listener)
    : voter_count_(voter_count), make_listener_(std::move(make_listener)), random_(seed) {
  const Status loaded = LoadRaftLibrary();
  CHECK(loaded) << loaded.error().detail;
  RaftHandle handle;
  handle.Queue(RaftCommand::kSeed, seed);
  CHECK(handle.Execute().empty());
}

RaftTestCluster::~RaftTestCluster() = default;

HostPort RaftTestCluster::AddressOf(int node) {
  return {"node-" + std::to_string(node), static_cast<std::uint16_t>(node)};
}

RaftTestCluster::Node& RaftTestCluster::NodeOf(int node) {
  std::unique_ptr<Node>& found = nodes_[node];
  if (found != nullptr) return *found;
  found = std::make_unique<Node>(*this, node);
  found->options.node_id = BrokerId(node);
  found->options.address = AddressOf(node);
  for (int id = 1; id <= voter_count_; ++id) found->options.voters[BrokerId(id)] = AddressOf(id);
  found->options.new_directory_id = [this] {
    Uuid id;
    for (std::uint8_t& byte : id.bytes) byte = static_cast<std::uint8_t>(random_());
    return id;
  };
  return *found;
}

RaftOptions& RaftTestCluster::options(int node) { return NodeOf(node).options; }

MemoryQuorumStore& RaftTestCluster::store(int node) { return NodeOf(node).store; }

RaftVoter& RaftTestCluster::voter(int node) {
  CHECK(is_running(node)) << node;
  return *NodeOf(node).voter;
}

bool RaftTestCluster::is_running(int node) const {
  return nodes_.contains(node) && nodes_.at(node)->voter != nullptr;
}

Status RaftTestCluster::Start(int node) {
  CHECK(!is_running(node)) << node;
  Node& started = NodeOf(node);
  ++started.incarnation;
  started.steps = random_();
  started.voter = std::make_unique<RaftVoter>(started.options, started.store, started, clock_);
  started.listener = make_listener_(node, *started.voter);
  Status status = started.voter->Start(*started.listener);
  if (!status) Kill(node);
  return status;
}

Status RaftTestCluster::StartAll() {
  for (int node = 1; node <= voter_count_; ++node) {
    if (!is_running(node)) GNEISS_RETURN_IF_ERROR(Start(node));
  }
  return {};
}

void RaftTestCluster::Kill(int node) {
  Node& killed = NodeOf(node);
  killed.listener.reset();
  killed.voter.reset();
  killed.links.clear();
  killed.held.clear();
  killed.is_paused = false;
}

void RaftTestCluster::Pause(int node) { NodeOf(node).is_paused = is_running(node); }

void RaftTestCluster::Resume(int node) {
  NodeOf(node).is_paused = false;
  for (Delivery& delivery : std::exchange(NodeOf(node).held, {})) {
    in_flight_.emplace(clock_.elapsed, std::move(delivery));
  }
}

void RaftTestCluster::Isolate(int node) {
  for (const auto& [other, unused] : nodes_) network_.cut.insert({{node, other}, {other, node}});
}

bool RaftTestCluster::Chance(double probability) {
  return probability > 0 && std::bernoulli_distribution(probability)(random_);
}

void RaftTestCluster::SendRequest(int from, int name, const SharedBytes& packet) {
  const int to = NodeOf(from).TargetOf(name);
  if (network_.firewalled.contains({from, to})) return;
  const auto receive_response = [=, this,
                                 incarnation = NodeOf(from).incarnation](const SharedBytes& bytes) {
    if (NodeOf(from).incarnation == incarnation) voter(from).OnResponse(AddressOf(name), bytes);
  };
  const auto respond = [=, this](const protocol::RaftExchangeResponse& response) {
    if (response.error_code == 0) Transmit(to, from, response.packet, receive_response);
  };
  Transmit(from, to, packet, [=, this](const SharedBytes& bytes) {
    voter(to).Handle(protocol::RaftExchangeRequest{.packets = {bytes}}, respond);
  });
}

void RaftTestCluster::Transmit(int from, int to, const SharedBytes& packet,
                               const std::function<void(const SharedBytes&)>& receive) {
  if (network_.cut.contains({from, to}) || Chance(network_.loss)) return;
  const auto deliver = [=, this] {
    SharedBytes arrived = packet;
    if (network_.rewrite) network_.rewrite(from, to, arrived);
    receive(arrived);
  };
  for (int copies = Chance(network_.duplication) ? 2 : 1; copies > 0; --copies) {
    std::uniform_int_distribution<std::int64_t> delay_ms(1, network_.delay_max.count());
    const std::chrono::milliseconds delay(Chance(network_.delay) ? delay_ms(random_) : 0);
    in_flight_.emplace(clock_.elapsed + delay, Delivery{to, deliver});
  }
}

void RaftTestCluster::ReportLinks(Node& node) {
  for (auto& [name, connected] : node.links) {
    if (connected == 0)
      node.misdirected[name] =
          network_.stale_names.contains(name) ? network_.stale_names.at(name) : name;
    const int to = node.TargetOf(name);
    if (network_.cut.contains({node.id, to}) || network_.cut.contains({to, node.id})) continue;
    const int incarnation = is_running(to) ? NodeOf(to).incarnation : 0;
    if (incarnation != 0 && connected == incarnation) continue;
    if (std::exchange(connected, incarnation) != 0) {
      node.voter->OnLinkEvent(AddressOf(name), RaftLinkEvent::kClosed, "closed");
    }
    const auto event = incarnation == 0 ? RaftLinkEvent::kRefused : RaftLinkEvent::kConnected;
    node.voter->OnLinkEvent(AddressOf(name), event, "Connection refused");
  }
}

void RaftTestCluster::Settle() {
  for (const auto& [id, node] : nodes_) {
    if (node->is_awake()) node->voter->Flush();
  }
  while (!in_flight_.empty() && in_flight_.begin()->first <= clock_.elapsed) {
    Delivery delivery = std::move(in_flight_.extract(in_flight_.begin()).mapped());
    if (!is_running(delivery.to)) continue;
    Node& node = NodeOf(delivery.to);
    if (node.is_paused) {
      node.held.push_back(std::move(delivery));
      continue;
    }
    delivery.run();
    node.voter->Flush();
  }
}

void RaftTestCluster::Step() {
  clock_.elapsed += kStep;
  for (const auto& [id, node] : nodes_) {
    if (!node->is_awake()) continue;
    ReportLinks(*node);
    if (++node->steps % (kRaftTick / kStep) == 0) node->voter->Tick();
    if (node->voter->wants_fast_ticks()) node->voter->FastTick();
  }
  Settle();
}

void RaftTestCluster::Run(std::chrono::milliseconds time) {
  for (const auto end = clock_.elapsed + time; clock_.elapsed < end;) Step();
}

bool RaftTestCluster::RunUntil(const std::function<bool()>& condition,
                               std::chrono::milliseconds time_max) {
  Settle();
  for (const auto end = clock_.elapsed + time_max; !condition(); Step()) {
    if (clock_.elapsed >= end) return false;
  }
  return true;
}

std::optional<int> RaftTestCluster::leader() const {
  RaftLeader best;
  for (const auto& [id, node] : nodes_) {
    if (!node->is_awake()) continue;
    const RaftLeader known = node->voter->leader();
    if (known.is_self && known.epoch > best.epoch) best = known;
  }
  return best.is_self ? std::optional(best.id.value()) : std::nullopt;
}

}  // namespace gneiss::server
