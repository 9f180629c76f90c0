// SPDX-License-Identifier: Apache-2.0
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <glog/logging.h>

#include "protocol/messages/gneiss/raft_packet.h"
#include "server/cluster/raft/raft_codec.h"
#include "server/cluster/raft/testing/raft_test_cluster.h"

namespace gneiss::server {
namespace {

struct IgnoringListener : RaftListener {
  Status OnSnapshot(const RaftSnapshot&) override { return {}; }
  Status OnCommit(const RaftBatch&) override { return {}; }
  void OnLeaderChange(const RaftLeader&) override {}
  Status WriteSnapshot(SnapshotBuilder&) override { return {}; }
};

// Random bytes would not pass the check of the sender, so the input edits real traffic. An edit has
// four bytes: the packets to let pass, the part of the next one, a position in it, and a new byte.
class PacketEditor {
 public:
  explicit PacketEditor(std::string_view edits) : edits_(edits) {}

  void operator()(int /*from*/, int /*to*/, SharedBytes& bytes) {
    // Nodes that were told different things may argue without end, and no simulated time passes.
    if (++total_ > kPacketsMax) bytes = SharedBytes();
    for (; edits_.size() >= 4 && passed_ >= At(0) % 32; edits_.remove_prefix(4)) {
      passed_ = 0;
      Edit(bytes);
    }
    ++passed_;
  }

 private:
  static constexpr int kPacketsMax = 3000;

  std::size_t At(std::size_t index) const { return static_cast<unsigned char>(edits_[index]); }

  void Edit(SharedBytes& bytes) const {
    auto packet = DecodeRaftData<protocol::RaftPacket>(bytes);
    if (!packet || At(1) % 4 == 0) return Overwrite(bytes);
    for (auto& chunk : packet->snapshot_chunks) Overwrite(chunk.metadata);
    if (!packet->messages.empty()) Overwrite(packet->messages[At(1) % packet->messages.size()]);
    bytes = EncodeRaftData(*packet);
  }

  void Overwrite(SharedBytes& bytes) const {
    std::string text(bytes.text());
    if (!text.empty()) text[(At(1) / 4 * 256 + At(2)) % text.size()] = edits_[3];
    bytes = SharedBytes::Own(std::move(text));
  }

  std::string_view edits_;
  std::size_t passed_ = 0;
  int total_ = 0;
};

void AppendAndRun(RaftTestCluster& cluster) {
  const auto is_ready = [&](int node) {
    return cluster.is_running(node) && cluster.voter(node).status().is_ready;
  };
  cluster.RunUntil([&] { return is_ready(1) && is_ready(2) && is_ready(3); },
                   std::chrono::seconds(3));
  const std::string record(40, 'r');
  for (int round = 0; round < 4; ++round) {
    if (const auto leader = cluster.leader()) {
      static_cast<void>(cluster.voter(*leader).Append({&record, 1}));
    }
    cluster.Run(std::chrono::milliseconds(100));
  }
}

// Bootstrap, appends, a snapshot and a voter change for a new disk, and an election. Raft trusts
// its peers, so a voter may stop with an error. It must not crash or hang.
void FuzzRaftPackets(std::string_view input) {
  RaftTestCluster cluster(3, 1,
                          [](int, RaftVoter&) { return std::make_shared<IgnoringListener>(); });
  for (const int node : {1, 2, 3}) cluster.options(node).snapshot_interval_bytes = 300;
  cluster.network().rewrite = PacketEditor(input);
  CHECK(cluster.StartAll());
  AppendAndRun(cluster);
  const int first_leader = cluster.leader().value_or(1);
  const int follower = first_leader % 3 + 1;
  cluster.voter(follower).OnResponse(RaftTestCluster::AddressOf(first_leader),
                                     SharedBytes::CopyOf(input));
  cluster.Kill(follower);
  cluster.store(follower).Wipe();
  CHECK(cluster.Start(follower));
  AppendAndRun(cluster);
  cluster.Kill(first_leader);
  static_cast<void>(cluster.Start(first_leader));
  AppendAndRun(cluster);
  if (input.empty()) {
    CHECK(cluster.leader() && cluster.voter(follower).high_watermark() > Offset(8))
        << "the scenario no longer gets far enough";
  }
}

}  // namespace
}  // namespace gneiss::server

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  FLAGS_minloglevel = google::GLOG_FATAL;
  gneiss::server::FuzzRaftPackets({reinterpret_cast<const char*>(data), size});
  return 0;
}
