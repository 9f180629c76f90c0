// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/client/upstream_brokers.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "protocol/base/utf8.h"
#include "server/base/text.h"
#include "server/net/client/secure_client.h"
#include "server/upstream/client/upstream_route.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kUpstreamBrokersMax = 1000;
constexpr std::size_t kUpstreamNameBytesMax = 255;  // of a host and of the cluster id

std::map<BrokerId, HostPort> ValidBrokersOf(const protocol::MetadataResponse& response) {
  std::map<BrokerId, HostPort> brokers;
  for (const auto& broker : response.brokers) {
    if (broker.node_id < 0 || broker.port <= 0 || broker.port > UINT16_MAX) continue;
    if (broker.host.empty() || broker.host.size() > kUpstreamNameBytesMax) continue;
    brokers[BrokerId(broker.node_id)] = {broker.host, static_cast<std::uint16_t>(broker.port)};
  }
  return brokers;
}

// Empty if the address is the likely cause.
std::string_view ConnectAdvice(const Error& error) {
  if (IsTlsAlert(error)) return "check the client certificate in upstream.ssl.keystore.*";
  if (error.detail.contains("sasl.oauthbearer.")) {
    return "check the token endpoint, and the client id and secret in upstream.sasl.*";
  }
  if (error.detail.contains(" with OAUTHBEARER: "))
    return "check the identity that upstream.sasl.* gives, and its permissions upstream";
  if (error.detail.contains("upstream.cluster.id")) return "check where this address leads";
  if (error.detail.contains(" with GSSAPI: "))
    return "check the KDC, the keytab in upstream.sasl.jaas.config, and upstream's log";
  if (error.code == Errc::kInvalidArgument) {
    return "check the user name and password in upstream.sasl.jaas.config, and "
           "upstream.sasl.mechanism";
  }
  if (error.code == Errc::kMalformed) {
    return "check that this is a Kafka listener, upstream.security.protocol and upstream.ssl.*";
  }
  if (error.code == Errc::kShuttingDown) {
    return "check the network, and that upstream.security.protocol matches the listener";
  }
  if (error.code == Errc::kUnsupportedVersion)
    return "upstream must be a broker of Kafka 2.1 or later";
  return "";
}

}  // namespace

UpstreamBrokers::UpstreamBrokers(std::vector<HostPort> bootstrap_servers,
                                 std::string local_cluster_id)
    : bootstrap_servers_(std::move(bootstrap_servers)),
      local_cluster_id_(std::move(local_cluster_id)) {}

Status UpstreamBrokers::Update(const HostPort& source, const protocol::MetadataResponse& response) {
  const std::string id = response.cluster_id.value_or("");
  if (id.empty() || id.size() > kUpstreamNameBytesMax || id != PrintableText(id)) {
    return Fail(Errc::kMalformed, "it reports no valid cluster id");
  }
  if (id == local_cluster_id_) {
    return Fail(Errc::kAlreadyExists, "it has this broker's own cluster id " + id);
  }
  if (response.brokers.size() > kUpstreamBrokersMax) {
    return Fail(Errc::kMalformed,
                "it lists over " + std::to_string(kUpstreamBrokersMax) + " brokers");
  }
  // A broker that is starting lists none, and may not know all topics yet.
  std::map<BrokerId, HostPort> brokers = ValidBrokersOf(response);
  if (brokers.empty()) return Fail(Errc::kNotFound, "it lists no brokers");
  const MutexLock lock(mutex_);
  if (id != cluster_id_) {
    if (!IsBootstrapServer(source))
      return Fail(Errc::kNotFound, "it belongs to another cluster, " + id);
    LOG_IF(WARNING, !cluster_id_.empty())
        << "upstream: the cluster id has changed from " << cluster_id_ << " to " << id;
    cluster_id_ = id;
    ++cluster_id_changes_;
  }
  controller_ = BrokerId(response.controller_id);
  if (brokers != brokers_) SetBrokers(std::move(brokers));
  return {};
}

void UpstreamBrokers::SetBrokers(std::map<BrokerId, HostPort> brokers) {
  brokers_ = std::move(brokers);
  std::map<HostPort, Health, AddressOrder> kept;
  for (const HostPort& address : AddressesOf(kAnyUpstreamBroker))
    kept.insert(health_.extract(address));
  health_ = std::move(kept);
}

bool UpstreamBrokers::IsBootstrapServer(const HostPort& address) const {
  return std::ranges::count(bootstrap_servers_, address) > 0;
}

std::vector<HostPort> UpstreamBrokers::AddressesOf(BrokerId broker) const {
  if (const auto known = brokers_.find(broker); known != brokers_.end()) return {known->second};
  if (broker != kAnyUpstreamBroker) return {};
  std::vector<HostPort> addresses = bootstrap_servers_;
  for (const auto& [id, address] : brokers_) {
    if (!IsBootstrapServer(address)) addresses.push_back(address);
  }
  return addresses;
}

UpstreamBrokers::Health UpstreamBrokers::HealthOf(const HostPort& address) const {
  const auto found = health_.find(address);
  return found == health_.end() ? Health() : found->second;
}

std::vector<HostPort> UpstreamBrokers::AddressesToTry(BrokerId broker, TimePoint now) const {
  std::multimap<TimePoint, HostPort> by_last_failure;
  const MutexLock lock(mutex_);
  for (HostPort& address : AddressesOf(broker)) {
    const Health health = HealthOf(address);
    if (health.retry_at() > now) continue;
    by_last_failure.emplace(
        health.backoff.delay().count() == 0 ? TimePoint::min() : health.failed_at,
        std::move(address));
  }
  std::vector<HostPort> addresses;
  for (auto& [time, address] : by_last_failure) addresses.push_back(std::move(address));
  return addresses;
}

TimePoint UpstreamBrokers::RetryAt(BrokerId broker, TimePoint now) const {
  TimePoint first = TimePoint::max();
  const MutexLock lock(mutex_);
  for (const HostPort& address : AddressesOf(broker))
    first = std::min(first, HealthOf(address).retry_at());
  return first == TimePoint::max() ? now + kUpstreamBackoffMin : first;
}

bool UpstreamBrokers::IsCurrent(BrokerId broker, const HostPort& address, TimePoint used_at) const {
  const MutexLock lock(mutex_);
  const auto known = brokers_.find(broker);
  if (known != brokers_.end() && known->second != address) return false;
  return HealthOf(address).stale_before <= used_at;
}

void UpstreamBrokers::Health::BackOff(TimePoint now) {
  if (now < retry_at()) return;  // connections that fail together count once
  failed_at = now;
  backoff.Next();
}

void UpstreamBrokers::OnSuccess(const HostPort& address) {
  const MutexLock lock(mutex_);
  const auto [entry, is_first] = health_.insert({address, Health()});
  Health& health = entry->second;
  LOG_IF(INFO, is_first || !health.logged_advice.empty())
      << "upstream: connected to " << Quotable(HostAndPort(address.host, address.port))
      << " cluster_id=" << cluster_id_;
  health.backoff.Reset();
  health.logged_advice.clear();
}

void UpstreamBrokers::OnRequestFailed(const HostPort& address, TimePoint now) {
  const MutexLock lock(mutex_);
  Health& health = health_[address];
  health.BackOff(now);
  health.stale_before = health.failed_at;
}

void UpstreamBrokers::OnConnectFailed(const HostPort& address, const Error& error, TimePoint now) {
  std::string_view advice = ConnectAdvice(error);
  if (advice.empty() && !IsBootstrapServer(address)) {
    advice = kRouteAdvice;
  } else if (error.code == Errc::kAlreadyExists) {
    advice = "upstream.bootstrap.servers must name another cluster";
  } else if (advice.empty()) {
    advice = "check upstream.bootstrap.servers and the network";
  }
  const MutexLock lock(mutex_);
  Health& health = health_[address];
  health.BackOff(now);
  // A broker at its connection limit closes or ignores new connections, and serves the others.
  if (error.code != Errc::kShuttingDown)
    health.stale_before = std::max(health.stale_before, now - std::chrono::seconds(1));
  if (Contains(health.logged_advice, advice)) return;
  health.logged_advice.push_back(advice);
  LOG(WARNING) << "upstream: cannot connect to "
               << Quotable(HostAndPort(address.host, address.port))
               << ", retrying: " << Quotable(error.detail) << "; " << advice;
}

bool UpstreamBrokers::is_connected() const {
  const MutexLock lock(mutex_);
  bool has_broker = false;
  for (const auto& [id, address] : brokers_)
    has_broker = has_broker || HealthOf(address).backoff.delay().count() == 0;
  return has_broker && std::ranges::any_of(health_, [](const auto& entry) {
           return entry.second.backoff.delay().count() == 0;
         });
}

std::string UpstreamBrokers::cluster_id() const {
  const MutexLock lock(mutex_);
  return cluster_id_;
}

BrokerId UpstreamBrokers::controller() const {
  const MutexLock lock(mutex_);
  return brokers_.contains(controller_) ? controller_ : kAnyUpstreamBroker;
}

std::vector<BrokerId> UpstreamBrokers::ids() const {
  std::vector<BrokerId> all;
  const MutexLock lock(mutex_);
  for (const auto& [id, address] : brokers_) all.push_back(id);
  return all;
}

}  // namespace gneiss::server
