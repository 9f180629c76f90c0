// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "protocol/base/mutex.h"
#include "server/net/listener.h"
#include "server/proxy_server/proxy_config.h"

namespace gneiss::server::proxy {

// Where a broker is served without upstream.proxy.node.ids. It is the same after a restart, for
// clients that do not bootstrap again, and below the ports that Linux and Kubernetes assign.
int UsualPortOf(BrokerId node, std::uint16_t listener_port);

// NodeListeners is one of the configured listeners, which is for bootstrapping, and the ports or
// TLS host names by which its clients reach each upstream broker. Threads: any.
class NodeListeners {
 public:
  struct Parts {
    const ProxyConfig& config;
    ListenerOptions options;
    bool requires_upstream_sasl;  // a SASL listener whose clients authenticate with upstream
    // Binds a listener whose connections are for this node, or for any.
    std::function<Result<std::shared_ptr<Listener>>(ListenerOptions, NodeListeners&,
                                                    std::optional<BrokerId>)>
        bind;
  };
  // Binds the listener, and the ports of upstream.proxy.node.ids.
  static Result<std::unique_ptr<NodeListeners>> Open(const Parts& parts);

  void Start() EXCLUDES(mutex_);
  void Close() EXCLUDES(mutex_);  // on the first loop

  // What to tell a client that knows the proxy as `host`. Binds the node's port if need be. A node
  // without one gets port 0.
  HostPort AddressOf(BrokerId node, const std::string& host) EXCLUDES(mutex_);
  // Whether a connection of this process leads to one of these listeners.
  bool Accepts(const BlockingClient& connection) const EXCLUDES(mutex_);

  const std::shared_ptr<Listener>& bootstrap() const { return bootstrap_; }
  bool requires_upstream_sasl() const { return parts_.requires_upstream_sasl; }
  bool has_advertised_host() const {
    return parts_.options.advertised && !parts_.options.advertised->host.empty();
  }
  bool routes_by_sni() const {
    return parts_.config.sni && UsesTls(parts_.options.listen.protocol);
  }

 private:
  explicit NodeListeners(Parts parts) : parts_(std::move(parts)) {}
  Status BindConfigured() EXCLUDES(mutex_);
  Status Bind(BrokerId node, int port) REQUIRES(mutex_);
  Status BindAnyPort(BrokerId node) REQUIRES(mutex_);
  std::uint16_t advertised_port() const;

  const Parts parts_;
  std::shared_ptr<Listener> bootstrap_;
  mutable Mutex mutex_;
  std::map<BrokerId, std::shared_ptr<Listener>> by_node_ GUARDED_BY(mutex_);
  std::map<BrokerId, Status> refusals_ GUARDED_BY(mutex_);
  bool is_closed_ GUARDED_BY(mutex_) = false;
};

}  // namespace gneiss::server::proxy
