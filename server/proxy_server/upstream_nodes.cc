// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/upstream_nodes.h"

#include <algorithm>
#include <vector>

#include <glog/logging.h>

#include "protocol/base/backoff.h"
#include "protocol/messages/api_versions.h"
#include "server/base/burst_log.h"
#include "server/base/text.h"
#include "server/net/client/calls/metadata.h"

namespace gneiss::server::proxy {
namespace {

constexpr std::chrono::seconds kConnectTimeout{5};  // also of a check
constexpr std::chrono::seconds kHandshakeTimeout{10};
constexpr std::chrono::seconds kAvoidFailedServer{30};
constexpr std::chrono::seconds kSubstituteInterval{5};
constexpr std::chrono::minutes kRefusedListingInterval{5};  // upstream logs each refusal
constexpr std::chrono::milliseconds kCheckGapMin{200};
constexpr std::int32_t kUsualNodeIds = 10;
constexpr std::int16_t kListingVersion = 4;  // served since Kafka 0.11

std::string TextOf(const HostPort& address) { return HostAndPort(address.host, address.port); }

Status Authenticate(UpstreamLink& link,
                    const std::function<Result<std::chrono::milliseconds>()>& exchange) {
  const TimePoint began = Clock::System().Now();
  GNEISS_ASSIGN_OR_RETURN(const auto renew_after, exchange());
  link.renew_at = renew_after.count() > 0 ? began + renew_after : TimePoint::max();
  return {};
}

}  // namespace

void UpstreamNodes::Start() {
  checker_.Start([this] {
    Backoff backoff(kCheckGapMin, std::chrono::seconds(2));
    do {
      Check();
      if (health()) backoff.Reset();
    } while (checker_.Sleep(kCheckGapMin) &&
             checker_.WaitFor(health() ? parts_.check_interval : backoff.Next()));
  });
}

void UpstreamNodes::Stop() {
  checker_.RequestStop();
  probe_.interrupter.Interrupt();
  checker_.Stop();
  const MutexLock lock(mutex_);
  checked_.NotifyAll();
}

bool UpstreamNodes::Learn(BrokerId id, const HostPort& address) {
  constexpr std::size_t kHostBytesMax = 255;
  if (id < BrokerId(0) || address.port == 0 || address.host.empty() ||
      address.host.size() > kHostBytesMax || !IsHost(address.host))
    return false;
  const MutexLock lock(mutex_);
  if (nodes_.size() >= kNodesMax && !nodes_.contains(id)) {
    LOG_EVERY_T(ERROR, 60)
        << "proxy: upstream has named over 1000 node ids; restart the proxy node=" << id;
    return false;
  }
  Node& node = nodes_[id];
  if (node.address == address) return true;
  LOG_BURST(INFO, "proxy: upstream broker") << " node=" << id << " address=" << TextOf(address);
  if (node.is_outdated != nullptr) *node.is_outdated = true;
  node.is_outdated = std::make_shared<std::atomic<bool>>(false);
  node.address = address;
  return true;
}

Worker& UpstreamNodes::WorkerFor(std::optional<BrokerId> id) {
  const MutexLock lock(mutex_);
  const auto node = id ? nodes_.find(*id) : nodes_.end();
  return node == nodes_.end() ? bootstrap_connector_ : node->second.connector;
}

bool UpstreamNodes::Aim(BrokerId id, UpstreamLink& link) const {
  const MutexLock lock(mutex_);
  const auto node = nodes_.find(id);
  if (node == nodes_.end()) return false;
  link.address = node->second.address;
  link.is_outdated = node->second.is_outdated;
  return true;
}

Status UpstreamNodes::Connect(std::optional<BrokerId> id, UpstreamLink& link) {
  const auto to_any = [&] { return TryAll(link, [&] { return Open(link); }); };
  if (!id) return to_any();
  // The client may know it from another proxy, or from this one before a restart.
  if (!Aim(*id, link)) AwaitCheck();
  if (Aim(*id, link)) {
    const Status opened = Open(link);
    if (opened) return {};
    checker_.Wake();  // it may have a new address
    const TimePoint now = Clock::System().Now();
    if (serves_proxy_ || now < next_substitute_.load())
      return Fail(Errc::kNotFound, "cannot connect to upstream " + TextOf(link.address) + ": " +
                                       opened.error().detail);
    next_substitute_ = now + kSubstituteInterval;
  } else if (serves_proxy_) {
    return Fail(Errc::kNotFound, "upstream lists no broker " + std::to_string(id->value()));
  }
  link.is_outdated = nullptr;
  link.is_substitute = true;
  return to_any();
}

Status UpstreamNodes::Open(UpstreamLink& link) {
  const auto open = [&]() -> Status {
    GNEISS_ASSIGN_OR_RETURN(
        link.client, BlockingClient::Connect(link.address.host, link.address.port, kConnectTimeout,
                                             &link.remote));
    if (parts_.leads_to_self(*link.client))
      return Fail(Errc::kInvalidArgument,
                  "that is this proxy itself; choose another port with --listeners");
    link.client->set_client_id("gneiss-proxy");
    link.client->set_timeout(kHandshakeTimeout);
    const SecureConnection& secure = parts_.config.upstream.secure;
    if (!secure.begin) return {};
    return Authenticate(link, [&] { return secure.begin(*link.client, link.address.host); });
  };
  link.client.reset();
  if (link.interrupter.is_interrupted()) return Fail(Errc::kShuttingDown, "interrupted");
  Status opened = open();
  if (!opened) ++connect_errors_;
  return opened;
}

Status UpstreamNodes::TryAll(UpstreamLink& link, const std::function<Status()>& attempt) {
  std::vector<HostPort> addresses = parts_.config.upstream.bootstrap_servers;
  const TimePoint began = Clock::System().Now();
  {
    const MutexLock lock(mutex_);
    std::ranges::rotate(
        addresses, addresses.begin() + static_cast<std::ptrdiff_t>(turn_++ % addresses.size()));
    for (const auto& [id, node] : nodes_) {
      if (std::ranges::count(addresses, node.address) == 0) addresses.push_back(node.address);
    }
    std::erase_if(avoided_until_, [began](const auto& entry) { return entry.second <= began; });
    std::ranges::stable_partition(addresses, [avoided = avoided_until_](const HostPort& address) {
      return !avoided.contains(TextOf(address));
    });
  }
  Status first;
  for (const HostPort& address : addresses) {
    link.address = address;
    const Status outcome = attempt();
    if (outcome) return {};
    link.client.reset();
    if (first)
      first = Fail(Errc::kNotFound,
                   "cannot connect to upstream " + TextOf(address) + ": " + outcome.error().detail);
    if (link.interrupter.is_interrupted()) break;
    const TimePoint now = Clock::System().Now();
    const MutexLock lock(mutex_);
    avoided_until_[TextOf(address)] = now + kAvoidFailedServer;
    if (now - began >= 2 * kConnectTimeout) break;  // the next call begins with the others
  }
  return first;
}

Status UpstreamNodes::Reauthenticate(UpstreamLink& link) const {
  return Authenticate(link,
                      [&] { return parts_.config.upstream.secure.renew_login(*link.client); });
}

Status UpstreamNodes::Confirm(BrokerId id, UpstreamLink& link) {
  GNEISS_RETURN_IF_ERROR(ListBrokers(link));
  const HostPort connected = link.address;
  if (!Aim(id, link) || link.address != connected)
    return Fail(Errc::kShuttingDown, "another broker");
  link.is_substitute = false;
  return {};
}

Status UpstreamNodes::ListBrokers(UpstreamLink& link) {
  using Call = client::Metadata;
  GNEISS_ASSIGN_OR_RETURN(const auto response,
                          (link.client->Call<Call, Call::Response>({}, kListingVersion)));
  for (const auto& broker : response.brokers) {
    const BrokerId id(broker.node_id);
    if (broker.port > 0 && broker.port <= UINT16_MAX &&
        Learn(id, {broker.host, static_cast<std::uint16_t>(broker.port)}))
      parts_.on_listed(id);
  }
  return {};
}

// Keeps the connection if upstream serves Metadata on it. Before authentication, a broker serves
// only one ApiVersions.
Status UpstreamNodes::Probe() {
  GNEISS_RETURN_IF_ERROR(Open(probe_));
  probe_.client->set_timeout(kConnectTimeout);
  const auto versions =
      probe_.client->Call<protocol::ApiVersionsRequest, protocol::ApiVersionsResponse>({}, 0);
  if (!versions) {
    const Error& error = versions.error();
    return Fail(error.code,
                error.detail + (error.code == Errc::kTimedOut
                                    ? ""
                                    : "; check upstream.security.protocol and upstream.ssl.*"));
  }
  const Authentication authentication = parts_.config.authentication;
  if (authentication != Authentication::kClients && Clock::System().Now() >= next_listing_) {
    Status listed = ListBrokers(probe_);
    const bool is_refused = !listed && listed.error().code == Errc::kShuttingDown &&
                            authentication != Authentication::kProxy;
    if (listed) serves_proxy_ = true;
    if (!is_refused) return listed;
    if (!serves_proxy_.exchange(false))
      next_listing_ = Clock::System().Now() + kRefusedListingInterval;
  }
  probe_.client.reset();
  // Clients from before a restart may know only the nodes' ports. Other ids need
  // upstream.proxy.node.ids for that.
  for (std::int32_t id = 0; id < kUsualNodeIds && parts_.config.node_ids.empty(); ++id)
    parts_.on_listed(BrokerId(id));
  return {};
}

void UpstreamNodes::Check() {
  const bool is_served =
      probe_.client && Clock::System().Now() < probe_.renew_at && ListBrokers(probe_);
  Status outcome = is_served ? Status() : TryAll(probe_, [this] { return Probe(); });
  if (checker_.is_stopping()) return;
  const MutexLock lock(mutex_);
  LOG_IF(WARNING, !outcome && (health_ || checks_ == 0)) << "proxy: " << outcome.error().detail;
  LOG_IF(INFO, outcome && !health_)
      << "proxy: upstream responds address=" << TextOf(probe_.address);
  health_ = std::move(outcome);
  ++checks_;
  checked_.NotifyAll();
}

void UpstreamNodes::AwaitCheck() {
  const MutexLock lock(mutex_);
  if (checks_ > 0 && health_ && !serves_proxy_) return;  // it would learn nothing
  checker_.Wake();
  const std::uint64_t before = checks_;
  while (checks_ == before && !checker_.is_stopping() &&
         checked_.WaitFor(mutex_, kConnectTimeout)) {
  }
}

Status UpstreamNodes::health() const {
  const MutexLock lock(mutex_);
  return health_;
}

std::size_t UpstreamNodes::size() const {
  const MutexLock lock(mutex_);
  return nodes_.size();
}

}  // namespace gneiss::server::proxy
