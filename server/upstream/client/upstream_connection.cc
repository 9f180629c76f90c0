// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/client/upstream_connection.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "server/base/text.h"
#include "server/net/client/calls/metadata.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/client/upstream_route.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kUpstreamConnectTimeout{10'000};
// NAT gateways and load balancers silently drop connections that are idle for 4 minutes or more.
constexpr std::chrono::minutes kUpstreamIdleMax{3};
constexpr std::int16_t kUpstreamHandshakeVersion = 2;  // Kafka 2.1

}  // namespace

UpstreamConnection::UpstreamConnection(UpstreamClient& client, BrokerId broker)
    : client_(client),
      broker_(broker),
      remote_{interrupter_, client.bytes_, &client.config().route} {
  client_.Register(*this);
}

UpstreamConnection::~UpstreamConnection() { client_.Unregister(*this); }

Status UpstreamConnection::Connect(bool is_optional) {
  if (in_flight() > 0 || (IsReusable() && peer_->RenewLogin())) return {};
  Close();
  Status opened = Fail(Errc::kNotFound, "the upstream broker is not available");
  for (const HostPort& address : client_.brokers_.AddressesToTry(broker_, Clock::System().Now())) {
    if (interrupter_.is_interrupted()) break;
    opened = Open(address);
    if (opened) return {};
    if (is_optional && opened.error().code != Errc::kTimedOut) continue;
    if (IsBrokersFault(opened.error())) {
      client_.brokers_.OnConnectFailed(address, opened.error(), Clock::System().Now());
    }
    client_.RequestBrokerRefresh();
    if (client_.config().uses_msk_iam && opened.error().code == Errc::kInvalidArgument) break;
  }
  if (interrupter_.is_interrupted()) return Fail(Errc::kShuttingDown, "interrupted");
  return opened;
}

bool UpstreamConnection::IsReusable() const {
  return is_open() && !peer_->is_closed() && Clock::System().Now() - used_at_ < kUpstreamIdleMax &&
         cluster_id_ == client_.cluster_id() &&
         client_.brokers_.IsCurrent(broker_, address_, used_at_);
}

// An address proves nothing: an advertised "localhost:9092" may well be this very broker.
Status UpstreamConnection::Open(const HostPort& address) {
  const PeerOptions options{.client_id = client_.client_id_,
                            .timeout = std::min(timeout_, kUpstreamConnectTimeout),
                            .secure = client_.config().secure,
                            .remote = &remote_,
                            .handshake_version = kUpstreamHandshakeVersion};
  GNEISS_ASSIGN_OR_RETURN(auto peer, PeerConnection::Open(address, options));
  peer->set_timeout(timeout_);
  GNEISS_ASSIGN_OR_RETURN(const auto response, peer->Call(client::Metadata()));
  if (const std::string& wanted = client_.config().cluster_id;
      !wanted.empty() && response.cluster_id != wanted) {
    return Fail(Errc::kNotFound, "its cluster id " + Quotable(response.cluster_id.value_or("")) +
                                     " is not upstream.cluster.id");
  }
  WarnOfSharedTargets(client_.config(), response);
  GNEISS_RETURN_IF_ERROR(client_.brokers_.Update(address, response));
  client_.brokers_.OnSuccess(address);
  peer_ = std::move(peer);
  address_ = address;
  cluster_id_ = response.cluster_id.value_or("");
  used_at_ = Clock::System().Now();
  ++generation_;
  return {};
}

void UpstreamConnection::Close() {
  peer_.reset();
  response_timer_.reset();
  has_timed_out_ = false;
}

// A caller's short timeout on a slow network must not make the other connections back off.
bool UpstreamConnection::IsBrokersFault(const Error& error) const {
  if (interrupter_.is_interrupted()) return false;
  return error.code != Errc::kTimedOut || timeout_ >= kUpstreamConnectTimeout;
}

Status UpstreamConnection::CloseWith(const Error& error) {
  Close();
  const bool is_refusal = std::exchange(expects_refusal_, false) && error.code != Errc::kTimedOut;
  if (IsBrokersFault(error) && !is_refusal) {
    LOG_EVERY_T(INFO, 60) << "upstream: lost a connection to "
                          << Quotable(HostAndPort(address_.host, address_.port)) << ": "
                          << error.detail;
    client_.brokers_.OnRequestFailed(address_, Clock::System().Now());
  }
  client_.RequestBrokerRefresh();
  return std::unexpected(error);
}

TimePoint UpstreamConnection::retry_at() const {
  return client_.brokers_.RetryAt(broker_, Clock::System().Now());
}

void UpstreamConnection::set_timeout(std::chrono::milliseconds timeout) {
  timeout_ = timeout;
  if (is_open()) peer_->set_timeout(timeout);
}

Status UpstreamConnection::SendRequest(const client::Outgoing& request) {
  GNEISS_RETURN_IF_ERROR(Connect());
  const Status sent = peer_->SendRequest(request);
  return peer_->has_failed() ? CloseWith(sent.error()) : sent;
}

Status UpstreamConnection::ReceiveResponse(const client::Decoder& decode) {
  if (in_flight() == 0) return Fail(Errc::kShuttingDown, "the connection was closed");
  if (has_timed_out_) return CloseWith({Errc::kTimedOut, "timed out waiting for a response"});
  if (const Status read = peer_->ReceiveResponse(decode); !read) return CloseWith(read.error());
  if (in_flight() == 0) expects_refusal_ = false;
  response_timer_.reset();
  used_at_ = Clock::System().Now();
  return {};
}

UpstreamConnection::Event UpstreamConnection::Wait(TimePoint deadline) {
  if (in_flight() > 0 && !response_timer_) response_timer_.emplace(peer_->fd(), timeout_);
  while (true) {
    if (interrupter_.is_interrupted()) return Event::kInterrupted;
    const TimePoint until =
        response_timer_ ? std::min(deadline, response_timer_->next_check()) : deadline;
    const bool has_response = waiter_.Wait(in_flight() > 0 ? peer_.get() : nullptr, until);
    if (interrupter_.is_interrupted()) return Event::kInterrupted;
    has_timed_out_ = !has_response && response_timer_ && response_timer_->HasExpired();
    if (has_response || has_timed_out_) return Event::kResponse;
    if (waiter_.TakeWake()) return Event::kWoken;
    if (Clock::System().Now() >= deadline) return Event::kDeadline;
  }
}

void UpstreamConnection::Interrupt() {
  interrupter_.Interrupt();
  Wake();
}

}  // namespace gneiss::server
