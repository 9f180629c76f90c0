// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/messages/metadata.h"
#include "server/base/host_port.h"

namespace gneiss::server::proxy {

// UpstreamDirectory is what the proxy knows of upstream: its cluster id, its brokers, and which
// addresses respond. It chooses where to connect, and does no I/O. Threads: any.
class UpstreamDirectory {
 public:
  static constexpr std::chrono::seconds kSuspectAfter{2};  // without a response
  static constexpr std::chrono::seconds kLoginBackoff{1};
  // What only a client's connection can find out makes the proxy unready for this long. After that
  // a load balancer has to send clients again, or nothing new would be learned.
  static constexpr std::chrono::seconds kClientEvidenceMax{30};

  struct Node {
    HostPort address{};
    std::shared_ptr<std::atomic<bool>> has_moved{};  // away from `address`
    std::optional<TimePoint> listed_at{};            // none: the last listing lacks it
    std::optional<Status> probed{};
    TimePoint probed_at{};
  };

  // Without a cluster id, the first that is accepted stays.
  UpstreamDirectory(std::vector<HostPort> bootstrap_servers, const std::string& cluster_id);

  // Learns the brokers and returns them, unless the response is of another cluster.
  Result<std::vector<BrokerId>> Accept(const HostPort& from,
                                       const protocol::MetadataResponse& listing, TimePoint now)
      EXCLUDES(mutex_);
  // From a verified connection. False if the address is invalid, or there are kNodesMax others.
  bool Learn(BrokerId id, const HostPort& address) EXCLUDES(mutex_);
  std::optional<std::string> cluster_id() const EXCLUDES(mutex_);
  std::optional<Node> Find(BrokerId id) const EXCLUDES(mutex_);
  std::map<BrokerId, Node> nodes() const EXCLUDES(mutex_);
  // Whether `address` leads to this broker, going by the addresses alone.
  bool IsAddressOf(BrokerId id, const HostPort& address) const EXCLUDES(mutex_);

  // For a connection to any broker: those that respond, the untried, those that hang, fail or are
  // no longer listed, and last those of another cluster. Among the first two, bootstrap servers
  // come before brokers.
  std::vector<HostPort> Candidates(TimePoint now) EXCLUDES(mutex_);
  // Whether it hangs, fails, or is of another cluster.
  bool IsSuspect(const HostPort& address, TimePoint now) EXCLUDES(mutex_);
  TimePoint FailedAt(const HostPort& address) EXCLUDES(mutex_);
  // Fails for a moment after a login was refused there, which is an error of kInvalidArgument.
  Status BeginAttempt(const HostPort& address, TimePoint now) EXCLUDES(mutex_);
  void NoteResponse(const HostPort& address) EXCLUDES(mutex_);
  void NoteFailure(const HostPort& address, const Error& error, TimePoint now) EXCLUDES(mutex_);
  void NoteProbe(BrokerId id, Status outcome, TimePoint now) EXCLUDES(mutex_);
  // Fails if the address has recently led to another cluster.
  Status CheckCluster(const HostPort& address, TimePoint now) EXCLUDES(mutex_);

 private:
  struct Server {
    bool has_responded = false;
    TimePoint suspect_from = TimePoint::max();
    TimePoint tried_at{};
    TimePoint failed_at{};
    TimePoint refused_until{};
    std::string refusal{};
    Status cluster{};
    TimePoint cluster_seen_at{};
  };

  Server& ServerAt(const HostPort& address) REQUIRES(mutex_);
  bool LearnLocked(BrokerId id, const HostPort& address) REQUIRES(mutex_);

  const std::vector<HostPort> bootstrap_servers_;
  mutable Mutex mutex_;
  std::optional<std::string> cluster_id_ GUARDED_BY(mutex_);
  std::map<BrokerId, Node> nodes_ GUARDED_BY(mutex_);  // none is ever removed
  std::map<std::string, Server> servers_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server::proxy
