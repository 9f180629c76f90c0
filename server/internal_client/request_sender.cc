// SPDX-License-Identifier: Apache-2.0
#include "server/internal_client/request_sender.h"

#include <algorithm>
#include <thread>
#include <utility>

#include <glog/logging.h>

#include "server/cluster/member/envelope.h"
#include "server/cluster/member/peer_calls.h"
#include "server/internal_client/local_requests.h"
#include "server/net/dispatch/broker.h"
#include "server/security/authorizer/access.h"

namespace gneiss::server {
namespace {

// A longer throttle time fails the call, so that one user cannot occupy the callers' threads.
constexpr std::chrono::milliseconds kThrottleWaitMax{200};
// Likewise, calls to a broker fail at once for this long after one has timed out.
constexpr std::chrono::seconds kSilentBrokerBackoff{10};
constexpr std::chrono::seconds kRemoteRequestTimeout{5};

Status ExchangeInEnvelope(PeerConnection& connection, const ClientIdentity& client,
                          const client::Outgoing& request, const client::Decoder& decode) {
  GNEISS_ASSIGN_OR_RETURN(const std::int16_t version, connection.ChooseVersion(request.api));
  const wire::Form form = wire::FormOf(version, request.api.first_flexible);
  const AskingClient sender{
      .principal = client.principal, .client_id = client.client_id, .host = client.host};
  wire::Writer out;
  BeginEnclosed(out, sender, request.api.key, version, form);
  GNEISS_RETURN_IF_ERROR(request.encode(out, version));
  GNEISS_ASSIGN_OR_RETURN(const auto envelope, SealEnvelope(sender, std::move(out)));
  GNEISS_ASSIGN_OR_RETURN(auto response, connection.Call<protocol::EnvelopeResponse>(envelope));
  if (response.error_code != 0 || !response.response_data) {
    return Fail(Errc::kUnsupportedVersion, "the forwarded request was rejected with error code " +
                                               std::to_string(response.error_code));
  }
  wire::Reader in(std::move(*response.response_data));
  in.ReadInt32();  // the correlation id
  if (form == wire::Form::kCompact) in.SkipTags();
  GNEISS_RETURN_IF_ERROR(decode(in, version));
  return {};
}

}  // namespace

RequestSender::RequestSender(Broker& broker, LiveTasks& tasks, PeerCalls* peers, HostPort address)
    : broker_(broker),
      peers_(peers),
      local_(std::make_unique<LocalRequests>(broker, tasks, std::move(address))) {}

RequestSender::~RequestSender() = default;

BrokerId RequestSender::self() const { return broker_.config().node_id; }

Status RequestSender::Send(const ClientIdentity& client, BrokerId to, client::Outgoing request,
                           const client::Decoder& decode) {
  const ServedApi* const api = FindApi(ServedApis(), request.api.key);
  CHECK(api != nullptr) << "API key " << request.api.key << " is not served";
  GNEISS_RETURN_IF_ERROR(AwaitThrottle(client));
  const std::int16_t version = std::min(api->served.max, request.api.version_max);
  request.api.version_max = version;
  request.client_id = client.client_id;
  const auto decode_and_throttle = [&](wire::Reader& in, std::int16_t sent_version) {
    auto throttle = decode(in, sent_version);
    if (throttle && throttle->count() > 0) Throttle(client, *throttle);
    return throttle;
  };
  if (to != self()) return SendRemotely(client, to, request, decode_and_throttle);
  wire::Writer out;
  GNEISS_RETURN_IF_ERROR(request.encode(out, version));
  GNEISS_ASSIGN_OR_RETURN(SharedBytes body,
                          local_->Serve(client, *api, version, SharedBytes::Own(out.TakeString())));
  wire::Reader in(std::move(body));
  GNEISS_RETURN_IF_ERROR(decode_and_throttle(in, version));
  return {};
}

// The connection has this broker's principal, so the request goes in an Envelope, and the other
// broker authorizes the client. Kafka's brokers and older ones of ours accept no Envelope: they get
// a plain request, and only if the client is allowed everything.
Status RequestSender::SendRemotely(const ClientIdentity& client, BrokerId to,
                                   const client::Outgoing& request, const client::Decoder& decode) {
  const std::string name = "broker " + std::to_string(to.value());
  if (peers_ == nullptr) return Fail(Errc::kNotFound, "unknown " + name);
  {
    const MutexLock lock(mutex_);
    const auto retry = retry_at_.find(to);
    if (retry != retry_at_.end() && Clock::System().Now() < retry->second) {
      return Fail(Errc::kTimedOut, name + " does not respond");
    }
  }
  const Access access(broker_.config().authorizer, client.principal, client.host,
                      broker_.metadata().image());
  Status sent = peers_->WithConnection(to, [&](PeerConnection& connection) -> Status {
    connection.set_timeout(kRemoteRequestTimeout);
    if (!client.is_broker && connection.VersionOf<protocol::EnvelopeRequest>()) {
      return ExchangeInEnvelope(connection, client, request, decode);
    }
    if (client.is_broker || access.has_all()) return connection.Exchange(request, decode);
    return Fail(
        Errc::kUnsupportedVersion,
        "that broker cannot authorize forwarded requests; only super users can reach it from here");
  });
  if (!sent && sent.error().code == Errc::kTimedOut) {
    const MutexLock lock(mutex_);
    retry_at_[to] = Clock::System().Now() + kSilentBrokerBackoff;
  }
  return sent;
}

void RequestSender::Throttle(const ClientIdentity& client, std::chrono::milliseconds time) {
  if (client.is_broker) return;
  const TimePoint now = Clock::System().Now();
  const MutexLock lock(mutex_);
  std::erase_if(throttled_until_, [now](const auto& entry) { return entry.second <= now; });
  TimePoint& until = throttled_until_[client.principal];
  until = std::max<TimePoint>(until, now + time);
}

Status RequestSender::AwaitThrottle(const ClientIdentity& client) {
  std::chrono::milliseconds left{0};
  {
    const MutexLock lock(mutex_);
    const auto until = throttled_until_.find(client.principal);
    if (client.is_broker || until == throttled_until_.end()) return {};
    left = std::chrono::ceil<std::chrono::milliseconds>(until->second - Clock::System().Now());
  }
  if (left > kThrottleWaitMax) {
    return Fail(Errc::kResourceExhausted,
                "quota exceeded; retry in " + std::to_string(left.count()) + " ms");
  }
  std::this_thread::sleep_for(left);
  return {};
}

void RequestSender::Stop() {
  local_->Stop();
  if (peers_ != nullptr) peers_->Stop();
}

}  // namespace gneiss::server
