// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"
#include "server/net/client/blocking_client.h"
#include "server/net/client/interrupter.h"
#include "server/proxy_server/connector_pool.h"
#include "server/proxy_server/handshake_observer.h"
#include "server/proxy_server/proxy_config.h"
#include "server/proxy_server/upstream_directory.h"

namespace gneiss::server::proxy {

// The connection to upstream that serves one client connection.
struct UpstreamLink {
  explicit UpstreamLink(const ProxyConfig& config)
      : remote{interrupter, bytes, &config.upstream.route} {}
  // The client does not notice that a broker has a new address, so its connection has to end.
  bool has_moved() const { return is_outdated != nullptr && *is_outdated; }

  Interrupter interrupter;
  ByteCounts bytes;
  const RemoteOptions remote;
  std::optional<BrokerId> node;  // none: any broker will do
  bool defers_login = false;     // the proxy's, until the client has authenticated with it
  std::optional<BlockingClient> client;
  HostPort address;
  TimePoint opened_at{};
  TimePoint renew_at = TimePoint::max();  // its SASL session
  std::shared_ptr<const std::atomic<bool>> is_outdated;
  // It leads to the right cluster and broker. Until then only ApiVersions and SASL may pass.
  bool is_verified = false;
};

// UpstreamNodes opens and verifies connections to upstream's brokers, and checks in the background
// that they respond. Threads: any. The functions with a link block; run them by Submit.
class UpstreamNodes {
 public:
  struct Parts {
    const ProxyConfig& config;
    std::function<bool(BrokerId)> bind_ports;  // returns whether clients can connect to the node
    std::function<bool(const BlockingClient&)> leads_to_self;
    bool is_monitored;  // somebody can ask for the readiness
    bool has_listener_without_sasl;
  };
  explicit UpstreamNodes(Parts parts);
  ~UpstreamNodes() { Stop(); }

  void Submit(std::optional<BrokerId> node, ConnectorPool::Task task);
  // With TLS and SASL. It also verifies the link, unless somebody has to authenticate first.
  Status Connect(UpstreamLink& link) EXCLUDES(mutex_);
  // REQUIRES of both: no request is in flight.
  Status Reauthenticate(UpstreamLink& link) const;
  // Verifies the link, and opens it if need be. If it leads to another broker of the cluster, the
  // client's next connection will get the right one.
  Status Confirm(UpstreamLink& link, const HandshakeObserver& client) EXCLUDES(mutex_);

  UpstreamDirectory& directory() { return directory_; }
  std::uint64_t connect_errors() const { return connect_errors_; }

  // upstream_checks.cc.
  void Start();
  void Stop() EXCLUDES(mutex_);
  Status health() const EXCLUDES(mutex_);  // whether any server responded to the last check
  Status readiness() const EXCLUDES(mutex_);
  // Whether clients reach each broker; none until that is known.
  std::map<BrokerId, std::optional<Status>> Reachability() const;

 private:
  using Timeout = std::chrono::milliseconds;
  // Whether upstream serves Metadata without a client's credentials.
  enum class Access : std::uint8_t { kUnknown, kOpen, kNeedsClient };
  struct NodeProbe {
    explicit NodeProbe(const ProxyConfig& config) : link(config) {}
    UpstreamLink link;
    std::atomic<bool> is_running = false;
  };
  static constexpr Timeout kCheckTimeout{5'000}, kHandshakeTimeout{10'000};

  bool Aim(UpstreamLink& link) const;  // at its node; false if that is unknown
  bool TakeSubstituteTurn();
  Status Open(UpstreamLink& link, Timeout timeout);
  Status OpenAndVerify(UpstreamLink& link, Timeout timeout);
  Status Verify(UpstreamLink& link, const HandshakeObserver& handshake = {});
  Status AcceptListing(const HostPort& from, const protocol::MetadataResponse& listing);
  // Records a failure, and adds the address to it.
  Status Conclude(const UpstreamLink& link, const Status& outcome);
  Status TryAll(UpstreamLink& link, const std::function<Status(Timeout)>& attempt);

  // upstream_checks.cc.
  bool IsFresh(const UpstreamLink& probe);
  Status Ping(UpstreamLink& link);
  Status ProbeServer(Timeout timeout);
  Status ProbeNode(UpstreamLink& link);
  void ProbeNodes();
  void Check() EXCLUDES(mutex_);
  void AwaitCheck(const UpstreamLink& link) EXCLUDES(mutex_);

  const Parts parts_;
  UpstreamDirectory directory_;
  std::atomic<std::uint64_t> connect_errors_ = 0;
  std::atomic<Access> access_ = Access::kUnknown;
  std::atomic<TimePoint> next_substitute_{};  // for a node that is known but unreachable

  mutable Mutex mutex_;
  CondVar checked_;
  std::uint64_t checks_ GUARDED_BY(mutex_) = 0;
  Status health_ GUARDED_BY(mutex_) = Fail(Errc::kWouldBlock, "connecting to upstream");

  // The checker's own.
  UpstreamLink probe_{parts_.config};
  std::map<BrokerId, NodeProbe> node_probes_;
  TimePoint next_listing_{};

  ConnectorPool connectors_{ConnectorThreadsMax(), &AreHandshakesCpuBound, Clock::System()};
  Worker checker_{"proxy-check"};
};

}  // namespace gneiss::server::proxy
