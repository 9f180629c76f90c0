// SPDX-License-Identifier: Apache-2.0
// How UpstreamNodes checks that upstream responds.
#include <glog/logging.h>
#include <algorithm>

#include "protocol/base/backoff.h"
#include "protocol/messages/api_versions.h"
#include "server/net/client/api_versions.h"
#include "server/proxy_server/upstream_nodes.h"

namespace gneiss::server::proxy {
namespace {

constexpr std::chrono::minutes kRefusedListingInterval{5};  // upstream logs each refusal
constexpr std::chrono::milliseconds kCheckGapMin{200};
constexpr std::chrono::seconds kReconnectingProbeInterval{10};

}  // namespace

void UpstreamNodes::Start() {
  checker_.Start([this] {
    const std::chrono::seconds interval(parts_.is_monitored ? 2 : 30);
    Backoff backoff(kCheckGapMin, std::chrono::seconds(2));
    do {
      Check();
      if (parts_.is_monitored) ProbeNodes();
      if (health()) backoff.Reset();
    } while (checker_.Sleep(kCheckGapMin) &&
             checker_.WaitFor(health() ? interval : backoff.Next()));
  });
}

void UpstreamNodes::Stop() {
  checker_.RequestStop();
  probe_.interrupter.Interrupt();
  checker_.Stop();
  for (auto& entry : node_probes_) entry.second.link.interrupter.Interrupt();
  const MutexLock lock(mutex_);
  checked_.NotifyAll();
}

// An old connection says nothing about new ones, for which a certificate may have expired.
bool UpstreamNodes::IsFresh(const UpstreamLink& probe) {
  const TimePoint now = Clock::System().Now();
  return probe.client && probe.is_verified && !probe.has_moved() && now < probe.renew_at &&
         now < probe.opened_at + std::chrono::minutes(1) &&
         directory_.FailedAt(probe.address) < probe.opened_at;
}

// Before authentication, a broker serves only one ApiVersions.
Status UpstreamNodes::Ping(UpstreamLink& link) {
  auto versions =
      link.client->Call<protocol::ApiVersionsRequest, protocol::ApiVersionsResponse>({}, 0);
  if (!versions && versions.error().code != Errc::kTimedOut)
    versions.error().detail += "; check upstream.security.protocol and upstream.ssl.*";
  GNEISS_RETURN_IF_ERROR(versions);
  if (versions->error_code == 0 &&
      FindSupportedApi(versions->api_keys, protocol::MetadataRequest::kApiKey) == nullptr)
    return Fail(Errc::kNotFound, "it serves no Metadata; that may be a controller's port");
  directory_.NoteResponse(link.address);
  return {};
}

// Keeps the connection if upstream serves Metadata on it.
Status UpstreamNodes::ProbeServer(Timeout timeout) {
  GNEISS_RETURN_IF_ERROR(Open(probe_, timeout));
  probe_.client->set_timeout(std::min(timeout, kCheckTimeout));
  GNEISS_RETURN_IF_ERROR(Ping(probe_));
  probe_.client->set_timeout(kCheckTimeout);
  const bool is_configured = parts_.config.authentication != Authentication::kUpstreamDecides;
  if (access_ != Access::kNeedsClient ||
      (!is_configured && Clock::System().Now() >= next_listing_)) {
    Status listed = Verify(probe_);
    if (listed) access_ = Access::kOpen;
    if (listed || is_configured || listed.error().code != Errc::kShuttingDown) return listed;
    // The broker may just have stopped.
    if (Access open = Access::kOpen; access_.compare_exchange_strong(open, Access::kUnknown))
      return listed;
    access_ = Access::kNeedsClient;
    next_listing_ = Clock::System().Now() + kRefusedListingInterval;
  }
  probe_.client.reset();
  // Clients from before a restart may know only the nodes' ports.
  for (std::int32_t id = 0; id < kUsualNodeIds && parts_.config.node_ids.empty(); ++id)
    parts_.bind_ports(BrokerId(id));
  return directory_.CheckCluster(probe_.address, Clock::System().Now());
}

void UpstreamNodes::Check() {
  const TimePoint now = Clock::System().Now();
  const bool is_served =
      IsFresh(probe_) && directory_.BeginAttempt(probe_.address, now) && Verify(probe_);
  Status outcome =
      is_served ? Status() : TryAll(probe_, std::bind_front(&UpstreamNodes::ProbeServer, this));
  if (checker_.is_stopping()) return;
  const MutexLock lock(mutex_);
  LOG_IF(WARNING, !outcome && (health_ || checks_ == 0)) << "proxy: " << outcome.error().detail;
  LOG_IF(INFO, outcome && !health_) << "proxy: upstream responds address="
                                    << HostAndPort(probe_.address.host, probe_.address.port);
  health_ = std::move(outcome);
  ++checks_;
  checked_.NotifyAll();
}

void UpstreamNodes::AwaitCheck(const UpstreamLink& link) {
  const MutexLock lock(mutex_);
  checker_.Wake();
  const std::uint64_t before = checks_;
  while (checks_ == before && !checker_.is_stopping() && !link.interrupter.is_interrupted())
    checked_.WaitFor(mutex_, std::chrono::seconds(1));
}

Status UpstreamNodes::ProbeNode(UpstreamLink& link) {
  if (IsFresh(link)) {
    link.client->set_timeout(kCheckTimeout);
    Status pinged = Ping(link);
    if (pinged || pinged.error().code == Errc::kTimedOut) return pinged;
  }
  Aim(link);
  GNEISS_RETURN_IF_ERROR(OpenAndVerify(link, kHandshakeTimeout));
  if (link.is_verified) return {};
  GNEISS_RETURN_IF_ERROR(Ping(link));
  return directory_.CheckCluster(link.address, Clock::System().Now());
}

// Side by side, so that a broker that hangs delays no other's result.
void UpstreamNodes::ProbeNodes() {
  const bool is_up = health().has_value();
  for (const auto& [id, node] : directory_.nodes()) {
    NodeProbe& probe = node_probes_.try_emplace(id, parts_.config).first->second;
    if (!node.listed_at || probe.is_running || (!is_up && node.probed && !*node.probed)) continue;
    if (!probe.link.is_verified && node.probed && *node.probed &&
        Clock::System().Now() < node.probed_at + kReconnectingProbeInterval)
      continue;
    probe.is_running = true;
    probe.link.node = id;
    const auto work = [this, &link = probe.link] { return Conclude(link, ProbeNode(link)); };
    const auto done = [this, &probe, &link = probe.link](const Status& outcome) {
      if (!outcome) link.is_verified = false;
      if (!link.is_verified) link.client.reset();
      if (!link.interrupter.is_interrupted())
        directory_.NoteProbe(*link.node, outcome, Clock::System().Now());
      probe.is_running = false;
    };
    connectors_.Submit(id, {&probe.link.interrupter, work, done, /*is_continuation=*/true});
  }
}

Status UpstreamNodes::health() const {
  const MutexLock lock(mutex_);
  return health_;
}

std::map<BrokerId, std::optional<Status>> UpstreamNodes::Reachability() const {
  std::map<BrokerId, std::optional<Status>> all;
  for (const auto& [id, node] : directory_.nodes()) {
    all[id] = node.probed;
    if (!node.listed_at) {
      all[id] = Status(Fail(Errc::kNotFound, "upstream does not list it"));
    } else if (!parts_.bind_ports(id)) {
      all[id] =
          Status(Fail(Errc::kInvalidArgument, std::string("it has no port; see ") + kNodeIdsKey));
    }
  }
  return all;
}

// Where only clients can list the brokers, what is unknown or old must not keep clients away.
Status UpstreamNodes::readiness() const {
  GNEISS_RETURN_IF_ERROR(health());
  const bool needs_client = access_ == Access::kNeedsClient;
  if (needs_client && parts_.config.has_own_users && !parts_.has_listener_without_sasl)
    return Fail(Errc::kNotFound, "upstream requires SASL; set upstream.sasl.*");
  std::string reasons;
  for (const auto& [id, reachable] : Reachability()) {
    const auto listed_at = directory_.Find(id)->listed_at;
    if (!listed_at) continue;
    if (reachable ? reachable->has_value() : needs_client) return {};
    if (needs_client && reachable->error().code != Errc::kInvalidArgument &&
        Clock::System().Now() > *listed_at + UpstreamDirectory::kClientEvidenceMax)
      return {};
    reasons += "\nbroker " + std::to_string(id.value()) + ": " +
               (reachable ? reachable->error().detail : "connecting");
  }
  if (reasons.empty() && needs_client) return {};
  return Fail(Errc::kNotFound, "clients can reach no broker" + reasons);
}

}  // namespace gneiss::server::proxy
