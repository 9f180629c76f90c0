// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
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
#include "server/proxy_server/proxy_config.h"

namespace gneiss::server::proxy {

// The connection to upstream that serves one client connection.
struct UpstreamLink {
  // The client does not notice that a broker has a new address, so its connection has to end.
  bool has_moved() const { return is_outdated != nullptr && *is_outdated; }

  Interrupter interrupter;
  ByteCounts bytes;
  const RemoteOptions remote{interrupter, bytes};
  std::optional<BlockingClient> client;
  HostPort address;
  TimePoint renew_at = TimePoint::max();  // its SASL session
  std::shared_ptr<const std::atomic<bool>> is_outdated;
  // It leads to any broker, because only the client's credentials can look up the wanted one.
  bool is_substitute = false;
};

// UpstreamNodes knows the addresses of upstream's brokers, and connects to them. It learns from the
// responses that pass, and from Metadata requests of its own where upstream serves it. Threads:
// any. The functions with a link block; run them on WorkerFor.
class UpstreamNodes {
 public:
  struct Parts {
    const ProxyConfig& config;
    std::function<void(BrokerId)> on_listed;  // by a Metadata request of its own, or likely
    std::function<bool(const BlockingClient&)> leads_to_self;
    std::chrono::milliseconds check_interval;
  };
  explicit UpstreamNodes(Parts parts) : parts_(std::move(parts)) {}
  ~UpstreamNodes() { Stop(); }

  void Start();
  void Stop();  // the checks

  // False if the address is invalid, or there are kNodesMax other nodes.
  bool Learn(BrokerId id, const HostPort& address) EXCLUDES(mutex_);

  // Each node has its own threads, so one that hangs delays no connection to another.
  Worker& WorkerFor(std::optional<BrokerId> id) EXCLUDES(mutex_);
  // With TLS and SASL. Without an id: to any broker.
  Status Connect(std::optional<BrokerId> id, UpstreamLink& link) EXCLUDES(mutex_);
  // REQUIRES of both: no request is in flight.
  Status Reauthenticate(UpstreamLink& link) const;
  // Looks up the brokers by a substitute link. Fails with kShuttingDown if it does not lead to
  // `id`: the client's next connection will.
  Status Confirm(BrokerId id, UpstreamLink& link) EXCLUDES(mutex_);

  Status health() const EXCLUDES(mutex_);  // by the last check
  std::size_t size() const EXCLUDES(mutex_);
  std::uint64_t connect_errors() const { return connect_errors_; }

 private:
  static constexpr Worker::Options kConnectors{
      .threads_max = 32, .queued_max = 1 << 16, .idle_max = std::chrono::seconds(2)};
  struct Node {
    HostPort address;
    std::shared_ptr<std::atomic<bool>> is_outdated;  // of `address`
    Worker connector{"proxy-connect", kConnectors};
  };

  bool Aim(BrokerId id, UpstreamLink& link) const EXCLUDES(mutex_);  // false: it is unknown
  Status Open(UpstreamLink& link);
  // Until `attempt` succeeds: the bootstrap servers in turn, then the known brokers.
  Status TryAll(UpstreamLink& link, const std::function<Status()>& attempt) EXCLUDES(mutex_);
  Status ListBrokers(UpstreamLink& link);
  Status Probe();
  void Check() EXCLUDES(mutex_);
  void AwaitCheck() EXCLUDES(mutex_);

  const Parts parts_;
  std::atomic<std::uint64_t> connect_errors_ = 0;
  std::atomic<bool> serves_proxy_ = false;    // Metadata, without a client's credentials
  std::atomic<TimePoint> next_substitute_{};  // for a node that is known but unreachable

  mutable Mutex mutex_;
  CondVar checked_;
  std::map<BrokerId, Node> nodes_ GUARDED_BY(mutex_);                  // none is ever removed
  std::map<std::string, TimePoint> avoided_until_ GUARDED_BY(mutex_);  // by address
  std::size_t turn_ GUARDED_BY(mutex_) = 0;
  std::uint64_t checks_ GUARDED_BY(mutex_) = 0;
  Status health_ GUARDED_BY(mutex_) = Fail(Errc::kWouldBlock, "connecting to upstream");

  // The checker's own.
  UpstreamLink probe_;
  TimePoint next_listing_{};

  Worker bootstrap_connector_{"proxy-connect", kConnectors};
  Worker checker_{"proxy-check"};
};

}  // namespace gneiss::server::proxy
