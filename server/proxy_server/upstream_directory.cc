// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/upstream_directory.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "server/base/burst_log.h"
#include "server/base/text.h"
#include "server/proxy_server/proxy_config.h"

namespace gneiss::server::proxy {

UpstreamDirectory::UpstreamDirectory(std::vector<HostPort> bootstrap_servers,
                                     const std::string& cluster_id)
    : bootstrap_servers_(std::move(bootstrap_servers)) {
  if (!cluster_id.empty()) cluster_id_ = cluster_id;
}

UpstreamDirectory::Server& UpstreamDirectory::ServerAt(const HostPort& address) {
  return servers_[HostAndPort(address.host, address.port)];
}

Result<std::vector<BrokerId>> UpstreamDirectory::Accept(const HostPort& from,
                                                        const protocol::MetadataResponse& listing,
                                                        TimePoint now) {
  const std::string id = listing.cluster_id.value_or("");
  const MutexLock lock(mutex_);
  LOG_IF(INFO, !cluster_id_) << "proxy: serving upstream cluster_id=" << Quotable(id);
  if (!cluster_id_) cluster_id_ = id;
  Server& server = ServerAt(from);
  if (id != cluster_id_) {
    const std::string why = "it belongs to cluster " + Quotable(id) +
                            ", but this proxy serves cluster " + Quotable(*cluster_id_) +
                            "; to switch, restart the proxy, and see upstream.cluster.id";
    LOG_IF(ERROR, server.cluster.has_value())
        << "proxy: refusing upstream " << HostAndPort(from.host, from.port) << ": " << why;
    server.cluster = Fail(Errc::kNotFound, why);
    server.cluster_seen_at = now;
    return std::unexpected(server.cluster.error());
  }
  server.cluster = {};
  for (auto& entry : nodes_) entry.second.listed_at.reset();
  std::vector<BrokerId> listed;
  for (const auto& broker : listing.brokers) {
    const BrokerId node(broker.node_id);
    if (!std::in_range<std::uint16_t>(broker.port) ||
        !LearnLocked(node, {broker.host, static_cast<std::uint16_t>(broker.port)}))
      continue;
    nodes_[node].listed_at = now;
    listed.push_back(node);
  }
  return listed;
}

bool UpstreamDirectory::Learn(BrokerId id, const HostPort& address) {
  const MutexLock lock(mutex_);
  return LearnLocked(id, address);
}

bool UpstreamDirectory::LearnLocked(BrokerId id, const HostPort& address) {
  if (id < BrokerId(0) || address.port == 0 || address.host.empty() ||
      address.host.size() > UINT8_MAX || !IsHost(address.host))
    return false;
  if (nodes_.size() >= kNodesMax && !nodes_.contains(id)) {
    LOG_EVERY_T(ERROR, 60)
        << "proxy: upstream has named over 1000 node ids; restart the proxy node=" << id;
    return false;
  }
  Node& node = nodes_[id];
  if (node.address == address) return true;
  LOG_BURST(INFO, "proxy: upstream broker")
      << " node=" << id << " address=" << HostAndPort(address.host, address.port);
  if (node.has_moved != nullptr) *node.has_moved = true;
  if (std::ranges::count(bootstrap_servers_, node.address) == 0)
    servers_.erase(HostAndPort(node.address.host, node.address.port));
  node = {address, std::make_shared<std::atomic<bool>>(false), node.listed_at};
  return true;
}

std::optional<std::string> UpstreamDirectory::cluster_id() const {
  const MutexLock lock(mutex_);
  return cluster_id_;
}

std::optional<UpstreamDirectory::Node> UpstreamDirectory::Find(BrokerId id) const {
  const MutexLock lock(mutex_);
  const auto found = nodes_.find(id);
  return found == nodes_.end() ? std::nullopt : std::optional(found->second);
}

std::map<BrokerId, UpstreamDirectory::Node> UpstreamDirectory::nodes() const {
  const MutexLock lock(mutex_);
  return nodes_;
}

// A fenced broker is not listed, and another may have taken its address.
bool UpstreamDirectory::IsAddressOf(BrokerId id, const HostPort& address) const {
  const MutexLock lock(mutex_);
  const auto found = nodes_.find(id);
  const auto is_listed_there = [&address](const auto& entry) {
    return entry.second.listed_at && entry.second.address == address;
  };
  return found != nodes_.end() && found->second.address == address &&
         (found->second.listed_at || std::ranges::none_of(nodes_, is_listed_there));
}

std::vector<HostPort> UpstreamDirectory::Candidates(TimePoint now) {
  std::vector<HostPort> addresses = bootstrap_servers_;
  const MutexLock lock(mutex_);
  std::size_t first_unlisted = 0;
  for (const bool is_listed : {true, false}) {
    first_unlisted = addresses.size();
    for (const auto& [id, node] : nodes_) {
      if (node.listed_at.has_value() == is_listed &&
          std::ranges::count(addresses, node.address) == 0)
        addresses.push_back(node.address);
    }
  }
  std::multimap<std::tuple<bool, bool, bool, bool, TimePoint>, HostPort> ranked;
  for (HostPort& address : addresses) {
    const Server& server = ServerAt(address);
    const bool is_suspect = now >= server.suspect_from || ranked.size() >= first_unlisted;
    const bool is_broker = ranked.size() >= bootstrap_servers_.size();
    // Every suspect gets its turn, so one that recovers is found.
    ranked.emplace(std::tuple(!server.cluster && now < server.cluster_seen_at + kClientEvidenceMax,
                              is_suspect || !server.cluster, !is_suspect && !server.has_responded,
                              !is_suspect && is_broker, server.tried_at),
                   std::move(address));
  }
  addresses.clear();
  for (auto& entry : ranked) addresses.push_back(std::move(entry.second));
  return addresses;
}

bool UpstreamDirectory::IsSuspect(const HostPort& address, TimePoint now) {
  const MutexLock lock(mutex_);
  const Server& server = ServerAt(address);
  return now >= server.suspect_from || !server.cluster;
}

TimePoint UpstreamDirectory::FailedAt(const HostPort& address) {
  const MutexLock lock(mutex_);
  return ServerAt(address).failed_at;
}

Status UpstreamDirectory::BeginAttempt(const HostPort& address, TimePoint now) {
  const MutexLock lock(mutex_);
  Server& server = ServerAt(address);
  if (now < server.refused_until) return Fail(Errc::kInvalidArgument, server.refusal);
  server.tried_at = now;
  server.suspect_from = std::min<TimePoint>(server.suspect_from, now + kSuspectAfter);
  return {};
}

void UpstreamDirectory::NoteResponse(const HostPort& address) {
  const MutexLock lock(mutex_);
  Server& server = ServerAt(address);
  server.has_responded = true;
  server.suspect_from = TimePoint::max();
}

void UpstreamDirectory::NoteFailure(const HostPort& address, const Error& error, TimePoint now) {
  const MutexLock lock(mutex_);
  Server& server = ServerAt(address);
  server.suspect_from = {};
  server.failed_at = now;
  if (error.code != Errc::kInvalidArgument || now < server.refused_until) return;
  server.refused_until = now + kLoginBackoff;
  server.refusal = error.detail;
}

void UpstreamDirectory::NoteProbe(BrokerId id, Status outcome, TimePoint now) {
  const MutexLock lock(mutex_);
  Node& node = nodes_.at(id);
  LOG_IF(WARNING, !outcome && node.probed.value_or(Status()))
      << "proxy: " << outcome.error().detail << " node=" << id;
  node.probed = std::move(outcome);
  node.probed_at = now;
}

Status UpstreamDirectory::CheckCluster(const HostPort& address, TimePoint now) {
  const MutexLock lock(mutex_);
  const Server& server = ServerAt(address);
  return now < server.cluster_seen_at + kClientEvidenceMax ? server.cluster : Status();
}

}  // namespace gneiss::server::proxy
