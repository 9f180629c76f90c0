// SPDX-License-Identifier: Apache-2.0
// gneiss cluster verify

#include <iostream>

#include "server/tools/cluster_commands.h"
#include "server/tools/interruption.h"
#include "server/tools/replica_verifier.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

// A run may take hours, in which ISRs change and topics are deleted.
constexpr std::chrono::seconds kVerifiedStateAgeMax{30};

struct VerifyTotals {
  std::size_t verified = 0;
  std::size_t faulty = 0;
  Findings unverified{};
};

void VerifyAll(Cluster& cluster, const std::vector<std::string>& topics, const ClusterState& first,
               ReplicaVerifier& verifier, VerifyTotals& totals) {
  ClusterState state = first;
  TimePoint read_at = Clock::System().Now();
  for (const auto& [name, partition] : first.partitions) {
    if (Clock::System().Now() > read_at + kVerifiedStateAgeMax) {
      state = cluster.Retry([&] { return ReadClusterState(cluster, topics); });
      read_at = Clock::System().Now();
    }
    if (!state.partitions.contains(name)) continue;
    const ReplicaFindings findings = verifier.Verify(name, state.partitions.at(name));
    const std::string faults = FaultsText(name, findings);
    std::cout << faults << std::flush;
    AddUnverified(name, findings, totals.unverified);
    if (findings.empty()) ++totals.verified;
    if (!faults.empty()) ++totals.faulty;
  }
}

}  // namespace

int RunVerify(Cluster& cluster, const Options& options) {
  ReplicaVerifier verifier(cluster, ThrottleOf(options), DeadlineOf(options));
  const std::vector<std::string> topics = options.All("topic");
  const ClusterState state = ReadClusterState(cluster, topics);
  for (const std::string& topic : topics) {
    if (!state.partitions.contains({topic, 0})) throw CommandFailed("Unknown topic: " + topic);
  }
  verifier.Expect(state.partitions.size());
  CatchStopSignals();
  VerifyTotals totals;
  bool is_complete = false;
  try {
    VerifyAll(cluster, topics, state, verifier, totals);
    is_complete = totals.unverified.empty();
  } catch (const Interrupted&) {
    std::cout << "Not finished.\n";
  }
  std::cout << FindingsText(totals.unverified) << "Partitions: " << state.partitions.size()
            << ", verified: " << totals.verified << ", differing or damaged: " << totals.faulty
            << " (" << SizeText(verifier.bytes_read()) << " read)\n";
  if (is_complete && totals.faulty == 0) {
    std::cout << "The replicas are consistent.\n";
    return 0;
  }
  std::cout << (totals.faulty > 0 ? "The replicas are not consistent.\n"
                                  : "Not all replicas were verified.\n");
  return StopSignalReceived() != 0 ? 128 + StopSignalReceived() : kExitNotOk;
}

}  // namespace gneiss::tools
