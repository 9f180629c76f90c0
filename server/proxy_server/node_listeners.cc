// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/node_listeners.h"
#include "protocol/base/crc32c.h"

#include <algorithm>

#include <glog/logging.h>

#include "protocol/base/shared_bytes.h"

namespace gneiss::server::proxy {

// Clients keep these ports across an upgrade, so the formula must not change.
// Consecutive node ids never collide.
int UsualPortOf(BrokerId node, std::uint16_t listener_port) {
  constexpr std::int64_t kFirstPort = 20'000, kPorts = 9'000, kSpread = 131;
  const std::string rest =
      std::to_string(listener_port / 1000) + " " + std::to_string(node.value() / kPorts);
  const std::int64_t hash = rest == "9 0" ? 0 : Crc32c(AsBytes(rest));
  return static_cast<int>(kFirstPort + (hash + listener_port * kSpread + node.value()) % kPorts);
}

Result<std::unique_ptr<NodeListeners>> NodeListeners::Open(const Parts& parts) {
  // Those behind a port that the system has picked may be taken.
  for (int attempts = parts.options.listen.port == 0 ? 50 : 1;;) {
    std::unique_ptr<NodeListeners> listeners(new NodeListeners(parts));
    const Status bound = listeners->BindConfigured();
    if (bound) return listeners;
    if (--attempts == 0) return std::unexpected(bound.error());
  }
}

Status NodeListeners::BindConfigured() {
  GNEISS_ASSIGN_OR_RETURN(bootstrap_, parts_.bind(parts_.options, *this, std::nullopt));
  if (routes_by_sni()) return {};
  const std::string setting = std::string(kNodeIdsKey) + " needs the " +
                              std::to_string(parts_.config.node_ids.size()) +
                              " ports after that of each listener: ";
  if (std::max(bootstrap_->port(), advertised_port()) + parts_.config.node_ids.size() > UINT16_MAX)
    return Fail(Errc::kInvalidArgument, setting + "the last port is 65535");
  int port = bootstrap_->port();
  const MutexLock lock(mutex_);
  for (const BrokerId node : parts_.config.node_ids) {
    if (const Status bound = Bind(node, ++port); !bound)
      return Fail(bound.error().code, setting + bound.error().detail);
  }
  return {};
}

Status NodeListeners::Bind(BrokerId node, int port) {
  ListenerOptions options = parts_.options;
  options.listen.port = static_cast<std::uint16_t>(port);
  GNEISS_ASSIGN_OR_RETURN(auto listener, parts_.bind(std::move(options), *this, node));
  by_node_[node] = std::move(listener);
  return {};
}

// A taken port may be another proxy's. If the two could swap it at a restart, their running clients
// would swap clusters. A listener whose own port the system picks has no clients after a restart.
Status NodeListeners::BindAnyPort(BrokerId node) {
  if (!parts_.config.node_ids.empty())
    return Fail(Errc::kNotFound, std::string("add it to ") + kNodeIdsKey);
  const std::uint16_t port = parts_.options.listen.port;
  Status& bound = refusals_[node];  // final, or it would take the port when the other one restarts
  if (bound) bound = Bind(node, port == 0 ? 0 : UsualPortOf(node, port));
  if (!bound) {
    const std::string why = bound.error().detail;
    if (port == 0 || bound.error().code != Errc::kAlreadyExists) bound = {};
    return Fail(Errc::kNotFound,
                why + "; restart with another listener port, or with " + kNodeIdsKey);
  }
  by_node_[node]->Start();
  LOG(INFO) << "proxy: listening for node=" << node << " listener=" << by_node_[node]->Uri();
  return {};
}

std::uint16_t NodeListeners::advertised_port() const {
  const auto& advertised = parts_.options.advertised;
  return advertised && advertised->port != 0 ? static_cast<std::uint16_t>(advertised->port)
                                             : bootstrap_->port();
}

HostPort NodeListeners::AddressOf(BrokerId node, const std::string& host) {
  if (routes_by_sni()) return {parts_.config.sni->HostOf(node), advertised_port()};
  const MutexLock lock(mutex_);
  if (!by_node_.contains(node)) {
    if (is_closed_) return {host, 0};
    if (const Status bound = BindAnyPort(node); !bound) {
      LOG_EVERY_T(ERROR, 10) << "proxy: clients cannot reach a broker that has no port node="
                             << node << ": " << bound.error().detail;
      return {host, 0};
    }
  }
  // Configured ports are mapped as one range.
  const int shift = parts_.config.node_ids.empty() ? 0 : advertised_port() - bootstrap_->port();
  return {host, static_cast<std::uint16_t>(by_node_[node]->port() + shift)};
}

bool NodeListeners::Accepts(const BlockingClient& connection) const {
  asio::ip::tcp::endpoint from;
  asio::ip::tcp::endpoint to;
  auto size = static_cast<socklen_t>(to.capacity());
  if (::getpeername(connection.fd(), to.data(), &size) != 0 ||
      ::getsockname(connection.fd(), from.data(), &size) != 0)
    return false;
  if (!to.address().is_loopback() && to.address() != from.address())
    return false;  // another machine
  const auto listens = [&to](const auto& entry) { return entry.second->ListensOn(to); };
  const MutexLock lock(mutex_);
  return bootstrap_->ListensOn(to) || std::ranges::any_of(by_node_, listens);
}

void NodeListeners::Start() {
  const MutexLock lock(mutex_);
  bootstrap_->Start();
  for (const auto& [node, listener] : by_node_) listener->Start();
}

void NodeListeners::Close() {
  const MutexLock lock(mutex_);
  is_closed_ = true;
  bootstrap_->Close();
  for (const auto& [node, listener] : by_node_) listener->Close();
}

}  // namespace gneiss::server::proxy
