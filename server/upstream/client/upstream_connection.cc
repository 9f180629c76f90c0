// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/client/upstream_connection.h"

#include <algorithm>

#include <glog/logging.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "server/base/text.h"
#include "server/upstream/client/upstream_client.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kUpstreamConnectTimeout{10'000};
// NAT gateways and load balancers silently drop connections that are idle for 4 minutes or more.
constexpr std::chrono::minutes kUpstreamIdleMax{3};
constexpr std::int32_t kRequestsPerConnectionMax = 1 << 30;  // correlation ids must not overflow

}  // namespace

UpstreamConnection::UpstreamConnection(UpstreamClient& client, BrokerId broker)
    : client_(client),
      broker_(broker),
      wake_fd_(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)),
      remote_{interrupter_, client.bytes_} {
  client_.Register(*this);
}

UpstreamConnection::~UpstreamConnection() {
  client_.Unregister(*this);
  if (wake_fd_ >= 0) ::close(wake_fd_);
}

Status UpstreamConnection::Connect() {
  if (!in_flight_.empty() || (IsReusable() && peer_->RenewLogin())) return {};
  Close();
  Status opened = Fail(Errc::kNotFound, "the upstream broker is not available");
  for (const HostPort& address : client_.brokers_.AddressesToTry(broker_, Clock::System().Now())) {
    if (interrupter_.is_interrupted()) break;
    opened = Open(address);
    if (opened) return {};
    if (IsBrokersFault(opened.error())) {
      client_.brokers_.OnConnectFailed(address, opened.error(), Clock::System().Now());
    }
    client_.RequestBrokerRefresh();
  }
  if (interrupter_.is_interrupted()) return Fail(Errc::kShuttingDown, "interrupted");
  return opened;
}

bool UpstreamConnection::IsReusable() const {
  return is_open() && !peer_->is_closed() && Clock::System().Now() - used_at_ < kUpstreamIdleMax &&
         peer_->client().last_sent_correlation_id() < kRequestsPerConnectionMax &&
         cluster_id_ == client_.cluster_id() &&
         client_.brokers_.IsCurrent(broker_, address_, used_at_);
}

// An address proves nothing: an advertised "localhost:9092" may well be this very broker.
Status UpstreamConnection::Open(const HostPort& address) {
  const PeerOptions options{.client_id = client_.client_id_,
                            .timeout = std::min(timeout_, kUpstreamConnectTimeout),
                            .secure = client_.config().secure,
                            .remote = &remote_};
  GNEISS_ASSIGN_OR_RETURN(auto peer, PeerConnection::Open(address, options));
  peer->set_timeout(timeout_);
  protocol::MetadataRequest request;
  request.topics = decltype(request.topics)::value_type();
  request.allow_auto_topic_creation = false;
  GNEISS_ASSIGN_OR_RETURN(const auto response, peer->Call<protocol::MetadataResponse>(request));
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
  in_flight_.clear();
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
  if (IsBrokersFault(error)) {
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

bool UpstreamConnection::must_drain() const { return !in_flight_.empty() && peer_->is_login_due(); }

Status UpstreamConnection::AfterSend(Status sent) {
  if (sent) in_flight_.push_back(peer_->client().last_sent_correlation_id());
  if (sent || sent.error().code == Errc::kUnsupportedVersion) return sent;
  return CloseWith(sent.error());
}

Status UpstreamConnection::BeforeReceive() {
  if (in_flight_.empty()) return Fail(Errc::kShuttingDown, "the connection was closed");
  return has_timed_out_ ? CloseWith({Errc::kTimedOut, "timed out waiting for a response"})
                        : Status();
}

Status UpstreamConnection::AfterReceive(const Error* error) {
  if (error != nullptr) return CloseWith(*error);
  if (peer_->client().last_correlation_id() != in_flight_.front()) {
    return CloseWith({Errc::kMalformed, "a response has the wrong correlation id"});
  }
  in_flight_.pop_front();
  response_timer_.reset();
  used_at_ = Clock::System().Now();
  return {};
}

UpstreamConnection::Event UpstreamConnection::Wait(TimePoint deadline) {
  if (!in_flight_.empty() && !response_timer_) response_timer_.emplace(peer_->fd(), timeout_);
  while (true) {
    if (interrupter_.is_interrupted()) return Event::kInterrupted;
    const TimePoint until =
        response_timer_ ? std::min(deadline, response_timer_->next_check()) : deadline;
    const bool has_response = PollForResponse(is_woken_ ? TimePoint() : until);
    if (interrupter_.is_interrupted()) return Event::kInterrupted;
    has_timed_out_ = !has_response && response_timer_ && response_timer_->HasExpired();
    if (has_response || has_timed_out_) return Event::kResponse;
    if (is_woken_.exchange(false)) return Event::kWoken;
    if (Clock::System().Now() >= deadline) return Event::kDeadline;
  }
}

bool UpstreamConnection::PollForResponse(TimePoint until) {
  using std::chrono::milliseconds;
  if (!in_flight_.empty() && peer_->client().HasBufferedInput()) return true;
  const TimePoint now = Clock::System().Now();
  const milliseconds wait_max =
      wake_fd_ < 0 ? milliseconds(10) : milliseconds(std::chrono::hours(1));
  const auto wait = std::chrono::ceil<milliseconds>(std::clamp(until, now, now + wait_max) - now);
  pollfd fds[] = {{wake_fd_, POLLIN, 0}, {in_flight_.empty() ? -1 : peer_->fd(), POLLIN, 0}};
  ::poll(fds, std::size(fds), static_cast<int>(wait.count()));
  if (eventfd_t count = 0; fds[0].revents != 0) ::eventfd_read(wake_fd_, &count);
  return fds[1].revents != 0;
}

void UpstreamConnection::Wake() {
  if (!is_woken_.exchange(true) && wake_fd_ >= 0) ::eventfd_write(wake_fd_, 1);
}

void UpstreamConnection::Interrupt() {
  interrupter_.Interrupt();
  Wake();
}

}  // namespace gneiss::server
