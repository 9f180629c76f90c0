// SPDX-License-Identifier: Apache-2.0
#include "server/tools/replica_verifier.h"

#include <iostream>
#include <thread>

#include "protocol/replica_checks.h"
#include "server/tools/cluster_calls.h"
#include "server/tools/interruption.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

constexpr std::chrono::seconds kCatchUpTimeMax{5};
constexpr std::chrono::seconds kSilentBrokerPause{15};
constexpr std::chrono::seconds kVerifyProgressInterval{5};
constexpr Backoff kVerifyPoll(std::chrono::milliseconds(5), std::chrono::milliseconds(200));

}  // namespace

ReplicaFindings ReplicaVerifier::Verify(const TopicPartition& name,
                                        const PartitionState& partition) {
  constexpr auto kUnavailable = ReplicaFinding::Kind::kUnavailable;
  ReplicaFindings findings;
  Replicas compared;
  for (const std::int32_t id : partition.replicas) {
    if (!cluster_.NodeIds().contains(id)) {
      findings[id] = {kUnavailable, "the broker is down"};
    } else if (HasReplica(partition.offline, id)) {
      findings[id] = {kUnavailable, "the replica is offline"};
    } else if (partition.leader < 0 || !HasReplica(partition.isr, id)) {
      findings[id] = {kUnavailable, "the replica is not in sync"};  // it may have yet to truncate
    } else {
      compared.push_back(id);
    }
  }
  findings.merge(
      CompareReplicas(compared, [&](std::int32_t id, protocol::CheckReplicaRequest request) {
        request.topic = name.topic;
        request.partition = name.partition;
        AwaitThrottle(id, name);
        const TimePoint began = Clock::System().Now();
        protocol::CheckReplicaResponse response = Call(id, request);
        bytes_read_ += response.bytes_read;
        throttled_until_[id] =
            began +
            std::chrono::nanoseconds(std::chrono::seconds(response.bytes_read)) / bytes_per_second_;
        return response;
      }));
  for (const std::int32_t id : compared) {
    using enum protocol::ReplicaCheck;
    const bool is_wrong =
        findings.contains(id) && findings[id].kind == ReplicaFinding::Kind::kWrong;
    if (!is_wrong && !(findings.empty() && HasReplica(partition.differing, id))) continue;
    const auto mark = [&](protocol::ReplicaCheck check) {
      return Call(id, {name.topic, name.partition, std::to_underlying(check), 0, 0, 0, {}});
    };
    if (mark(is_wrong ? kMarkWrong : kMarkRight).error_code != 0)
      std::cerr << "Broker " << id
                << " has not taken the result, so status will not show it. That needs Alter on the "
                   "cluster.\n";
    // A broker of 0.5.0 refuses this one.
    if (is_wrong && !findings[id].is_by_vote && findings.size() < partition.replicas.size())
      mark(kMarkProvenWrong);
  }
  ++verified_;
  return findings;
}

protocol::CheckReplicaResponse ReplicaVerifier::Call(std::int32_t broker,
                                                     const protocol::CheckReplicaRequest& request) {
  using enum protocol::ErrorCode;
  protocol::CheckReplicaResponse failed;
  failed.error_code = ToWire(kNetworkException);
  if (Clock::System().Now() < silent_until_[broker]) return failed;
  const auto passes = [](protocol::ErrorCode code) {
    return client::IsOneOf(code, {kOffsetNotAvailable, kReplicaNotAvailable, kNotLeaderOrFollower});
  };
  try {
    return cluster_.Retry({kCatchUpTimeMax, kVerifyPoll, passes}, [&] {
      if (!cluster_.Serves(protocol::CheckReplicaRequest::kApiKey, 0, broker))
        Check(ToWire(kUnsupportedVersion));
      auto response = cluster_.Call<protocol::CheckReplicaResponse>(request, broker);
      Check(response.error_code);
      return response;
    });
  } catch (const Failure& failure) {
    if (failure.is_no_response() || failure.code() == kLeaderNotAvailable) {
      silent_until_[broker] = Clock::System().Now() + kSilentBrokerPause;
      return failed;
    }
    if (failure.code() == kNone) throw;
    failed.error_code = ToWire(failure.code());
    return failed;
  }
}

void ReplicaVerifier::AwaitThrottle(std::int32_t broker, const TopicPartition& name) {
  while (true) {
    ThrowIfInterrupted(deadline_);
    const TimePoint now = Clock::System().Now();
    if (now >= reported_at_ + kVerifyProgressInterval) {
      reported_at_ = now;
      std::cerr << "Verifying " << name.ToString() << ", partition " << verified_ + 1 << " of "
                << expected_ << " (" << SizeText(bytes_read_) << " read so far).\n";
    }
    if (now >= throttled_until_[broker]) return;
    std::this_thread::sleep_for(std::min<std::chrono::nanoseconds>(throttled_until_[broker] - now,
                                                                   std::chrono::milliseconds(100)));
  }
}

std::string FaultsText(const TopicPartition& name, const ReplicaFindings& findings) {
  const auto refetch = [&](const std::string& id) {
    return "gneiss cluster refetch " + id + " --topic " + name.topic + " --partition " +
           std::to_string(name.partition) + "\n";
  };
  std::string text;
  bool is_disputed = false;
  for (const auto& [id, finding] : findings) {
    const std::string replica = name.ToString() + " on broker " + std::to_string(id);
    if (finding.kind == ReplicaFinding::Kind::kWrong) {
      text += replica + " is wrong: " + finding.detail +
              ".\n  To replace it from another replica: " + refetch(std::to_string(id));
    } else if (finding.kind == ReplicaFinding::Kind::kDamaged) {
      text += replica + " is damaged: " + finding.detail +
              ".\n  The broker repairs it from another replica. If none has the records, stop it "
              "and run gneiss repair.\n";
    } else if (finding.kind == ReplicaFinding::Kind::kDisputed) {
      text += replica + " may be wrong: " + finding.detail + ".\n";
      is_disputed = true;
    }
  }
  if (!is_disputed) return text;
  return text +
         "  Cannot tell which is right without a majority. Look at each with gneiss-ldb, then: " +
         refetch("ID");
}

void AddUnverified(const TopicPartition& name, const ReplicaFindings& findings,
                   Findings& unverified) {
  for (const auto& [id, finding] : findings) {
    if (finding.is_fault()) continue;
    unverified["Not verified on broker " + std::to_string(id) + ", because " + finding.detail]
        .push_back(name.ToString());
  }
}

}  // namespace gneiss::tools
