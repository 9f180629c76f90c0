// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/upstream_nodes.h"

#include <glog/logging.h>
#include <vector>

#include "protocol/error_codes.h"
#include "protocol/messages/api_versions.h"
#include "server/net/client/calls/metadata.h"
#include "server/upstream/client/upstream_route.h"

namespace gneiss::server::proxy {
namespace {

constexpr std::chrono::seconds kSubstituteInterval{5};
constexpr std::size_t kStormConnections = 32;
constexpr std::int16_t kListingVersion = 4;   // served since Kafka 0.11
constexpr std::int16_t kIdentityVersion = 5;  // of ApiVersions, since Kafka 4.4 (KIP-1242)

Status Authenticate(UpstreamLink& link,
                    const std::function<Result<std::chrono::milliseconds>()>& exchange) {
  const TimePoint began = Clock::System().Now();
  GNEISS_ASSIGN_OR_RETURN(const auto renew_after, exchange());
  link.renew_at = renew_after.count() > 0 ? began + renew_after : TimePoint::max();
  return {};
}

// A broker takes the client's software from the last ApiVersions request.
Status AskForIdentity(UpstreamLink& link, const std::string& cluster_id,
                      const ClientSoftware& software) {
  protocol::ApiVersionsRequest request;
  request.client_software_name = software.name;
  request.client_software_version = software.version;
  request.cluster_id = cluster_id;
  request.node_id = link.node->value();
  return link.client->Send(request, kIdentityVersion);
}

// Whether it is the broker that was asked for. None: it is too old to say.
Result<std::optional<bool>> ReceiveIdentity(BlockingClient& client) {
  GNEISS_ASSIGN_OR_RETURN(
      wire::Reader body,
      client.ReceiveBody(protocol::ApiVersionsRequest::kApiKey, wire::Form::kCompact));
  GNEISS_RETURN_IF_ERROR(client.CheckCorrelationId(client.last_sent_correlation_id()));
  const protocol::ErrorCode error = protocol::ErrorCodeFromWire(body.ReadInt16());
  if (error == protocol::ErrorCode::kRebootstrapRequired) return false;
  return body.ok() && error == protocol::ErrorCode::kNone ? std::optional(true) : std::nullopt;
}

}  // namespace

UpstreamNodes::UpstreamNodes(Parts parts)
    : parts_(std::move(parts)),
      directory_(parts_.config.upstream.bootstrap_servers, parts_.config.upstream.cluster_id) {
  if (parts_.config.authentication == Authentication::kProxy) access_ = Access::kOpen;
  if (parts_.config.authentication == Authentication::kClients) access_ = Access::kNeedsClient;
}

// A TLS server name can have any id.
void UpstreamNodes::Submit(std::optional<BrokerId> node, ConnectorPool::Task task) {
  connectors_.Submit(node && directory_.Find(*node) ? node : std::nullopt, std::move(task));
}

bool UpstreamNodes::Aim(UpstreamLink& link) const {
  const auto node = directory_.Find(*link.node);
  if (!node) return false;
  link.address = node->address;
  link.is_outdated = node->has_moved;
  return true;
}

bool UpstreamNodes::TakeSubstituteTurn() {
  const TimePoint now = Clock::System().Now();
  if (access_ == Access::kOpen || now < next_substitute_.load()) return false;
  next_substitute_ = now + kSubstituteInterval;
  return true;
}

Status UpstreamNodes::Connect(UpstreamLink& link) {
  // The client may know the node from another proxy, or from this one before a restart.
  if (access_ == Access::kUnknown || (access_ == Access::kOpen && link.node && !Aim(link)))
    AwaitCheck(link);
  if (access_ == Access::kUnknown) GNEISS_RETURN_IF_ERROR(health());
  if (link.node && Aim(link)) {
    // Its old address may still accept connections.
    if (!directory_.IsSuspect(link.address, Clock::System().Now()) || !TakeSubstituteTurn()) {
      Status opened = Conclude(link, OpenAndVerify(link, kHandshakeTimeout));
      if (opened || link.interrupter.is_interrupted()) return opened;
      checker_.Wake();  // it may have a new address
      if (!TakeSubstituteTurn()) return opened;
    }
  } else if (link.node && access_ == Access::kOpen) {
    return Fail(Errc::kNotFound, "upstream lists no broker " + std::to_string(link.node->value()));
  }
  // For a node this is a substitute, by which the client's credentials look up its address.
  link.is_outdated = nullptr;
  return TryAll(link, [&](Timeout timeout) { return OpenAndVerify(link, timeout); });
}

Status UpstreamNodes::Open(UpstreamLink& link, Timeout timeout) {
  link.client.reset();
  link.is_verified = false;
  if (link.interrupter.is_interrupted()) return Fail(Errc::kShuttingDown, "interrupted");
  link.opened_at = Clock::System().Now();
  GNEISS_RETURN_IF_ERROR(directory_.BeginAttempt(link.address, link.opened_at));
  auto client = BlockingClient::Connect(link.address.host, link.address.port,
                                        std::min(timeout, kCheckTimeout), &link.remote);
  if (client && parts_.leads_to_self(*client))
    client =
        Fail(Errc::kNotFound, "that is this proxy itself; choose another port with --listeners");
  if (!client && link.is_outdated != nullptr)
    client.error().detail.append("; ").append(kRouteAdvice);
  GNEISS_ASSIGN_OR_RETURN(link.client, std::move(client));
  link.client->set_client_id("gneiss-proxy");
  link.client->set_timeout(timeout);
  const SecureConnection& secure = parts_.config.upstream.secure;
  if (!secure.begin) return {};
  if (link.defers_login) return secure.begin_tls(*link.client, link.address.host);
  return Authenticate(link, [&] { return secure.begin(*link.client, link.address.host); });
}

Status UpstreamNodes::OpenAndVerify(UpstreamLink& link, Timeout timeout) {
  GNEISS_RETURN_IF_ERROR(Open(link, timeout));
  if (access_ == Access::kOpen && !link.defers_login) GNEISS_RETURN_IF_ERROR(Verify(link));
  link.client->set_timeout(kHandshakeTimeout);
  return {};
}

// Both requests share a round trip, unless the second needs the cluster id from the first.
Status UpstreamNodes::Verify(UpstreamLink& link, const HandshakeObserver& handshake) {
  const ClientSoftware& software = handshake.software();
  const bool asks_identity = link.node && handshake.api_versions_max() >= kIdentityVersion;
  BlockingClient& broker = *link.client;
  const std::optional<std::string> cluster_id = directory_.cluster_id();
  GNEISS_RETURN_IF_ERROR(broker.Send(client::Metadata(), kListingVersion));
  const std::int32_t correlation_id = broker.last_sent_correlation_id();
  if (asks_identity && cluster_id)
    GNEISS_RETURN_IF_ERROR(AskForIdentity(link, *cluster_id, software));
  GNEISS_ASSIGN_OR_RETURN(const auto listing,
                          broker.Receive<protocol::MetadataResponse>(kListingVersion));
  GNEISS_RETURN_IF_ERROR(broker.CheckCorrelationId(correlation_id));
  GNEISS_RETURN_IF_ERROR(AcceptListing(link.address, listing));
  std::optional<bool> is_node;
  if (asks_identity) {
    if (!cluster_id)
      GNEISS_RETURN_IF_ERROR(AskForIdentity(link, listing.cluster_id.value_or(""), software));
    GNEISS_ASSIGN_OR_RETURN(is_node, ReceiveIdentity(broker));
  }
  if (link.node) {
    if (!is_node.value_or(directory_.IsAddressOf(*link.node, link.address)))
      return Fail(Errc::kAlreadyExists,
                  "it is not known to be broker " + std::to_string(link.node->value()));
    Aim(link);
  }
  link.is_verified = true;
  return {};
}

Status UpstreamNodes::AcceptListing(const HostPort& from,
                                    const protocol::MetadataResponse& listing) {
  GNEISS_ASSIGN_OR_RETURN(const auto listed,
                          directory_.Accept(from, listing, Clock::System().Now()));
  directory_.NoteResponse(from);
  WarnOfSharedTargets(parts_.config.upstream, listing);
  const bool has_free_ports = parts_.config.node_ids.empty() && !parts_.config.sni;
  for (const BrokerId id : listed) {
    parts_.bind_ports(id);
    if (access_ != Access::kNeedsClient || !has_free_ports || id < BrokerId(kUsualNodeIds))
      continue;
    LOG_EVERY_T(WARNING, 3600) << "proxy: after a restart, broker " << id
                               << " has no port until some client bootstraps; set " << kNodeIdsKey;
  }
  return {};
}

Status UpstreamNodes::Conclude(const UpstreamLink& link, const Status& outcome) {
  if (outcome || link.interrupter.is_interrupted()) return outcome;
  ++connect_errors_;
  const bool is_other_broker = outcome.error().code == Errc::kAlreadyExists;
  if (!is_other_broker)
    directory_.NoteFailure(link.address, outcome.error(), Clock::System().Now());
  return Fail(Errc::kNotFound, "cannot connect to upstream " +
                                   HostAndPort(link.address.host, link.address.port) + ": " +
                                   outcome.error().detail);
}

// The first choice may have just begun to hang. So it gets little time, and a second turn if it was
// merely slow. In a storm every broker is slow, and that would only double its work.
Status UpstreamNodes::TryAll(UpstreamLink& link, const std::function<Status(Timeout)>& attempt) {
  const TimePoint began = Clock::System().Now();
  std::vector<HostPort> addresses = directory_.Candidates(began);
  Status first;
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    const bool is_quick = i == 0 && addresses.size() > 1 && connectors_.busy() < kStormConnections;
    link.address = addresses[i];
    const Status outcome = attempt(is_quick ? UpstreamDirectory::kSuspectAfter : kHandshakeTimeout);
    if (outcome) return {};
    link.client.reset();
    if (Status failed = Conclude(link, outcome); first) first = std::move(failed);
    if (is_quick && outcome.error().code == Errc::kTimedOut)
      addresses.insert(addresses.begin() + 2, link.address);
    const bool is_login_refused = outcome.error().code == Errc::kInvalidArgument;
    if (is_login_refused || link.interrupter.is_interrupted() ||
        Clock::System().Now() - began >= kHandshakeTimeout)
      break;  // the next call begins with the others
  }
  return first;
}

Status UpstreamNodes::Reauthenticate(UpstreamLink& link) const {
  return Authenticate(link,
                      [&] { return parts_.config.upstream.secure.renew_login(*link.client); });
}

Status UpstreamNodes::Confirm(UpstreamLink& link, const HandshakeObserver& client) {
  const bool needs_login = std::exchange(link.defers_login, false) && link.client;
  if (!link.client) GNEISS_RETURN_IF_ERROR(Connect(link));
  if (link.is_verified) return {};
  if (needs_login) GNEISS_RETURN_IF_ERROR(Conclude(link, Reauthenticate(link)));
  const Status verified = Verify(link, client);
  if (access_ == Access::kOpen || client.is_authenticated()) return Conclude(link, verified);
  // A broker is not at fault for closing on a client that has not authenticated.
  if (!verified && verified.error().code == Errc::kShuttingDown)
    return Fail(Errc::kInvalidArgument, "upstream requires SASL authentication");
  if (verified && !client.has_chosen_mechanism() &&
      parts_.config.authentication == Authentication::kUpstreamDecides)
    access_ = Access::kOpen;
  return Conclude(link, verified);
}

}  // namespace gneiss::server::proxy
