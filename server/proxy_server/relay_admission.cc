// SPDX-License-Identifier: Apache-2.0
// What a RelayConnection does before it lets a request pass: TLS, SASL on both sides, and
// connecting.

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "protocol/frame.h"
#include "protocol/messages/api_versions.h"
#include "server/base/loops/await_callback.h"
#include "server/proxy_server/own_responses.h"
#include "server/proxy_server/relay_connection.h"
#include "server/security/authentication_log.h"

namespace gneiss::server::proxy {
namespace {

constexpr std::size_t kOwnRequestBytesMax = std::size_t{64}
                                            << 10;  // without sasl.server.max.receive.size
// A client that has waited this long for a thread has given up.
constexpr std::chrono::seconds kQueueTimeMax{30};

asio::awaitable<Status> RunOn(Worker& worker, std::function<Status()> work) {
  auto start = [&worker, &work, queued_at = Clock::System().Now()](auto done) {
    const auto shared = std::make_shared<decltype(done)>(std::move(done));
    const Status posted = worker.Post([&work, shared, queued_at] {
      Status outcome = Fail(Errc::kTimedOut, "too many connections wait for its broker");
      try {
        if (Clock::System().Now() - queued_at < kQueueTimeMax) outcome = work();
      } catch (const std::bad_alloc&) {
        outcome.error().code = Errc::kResourceExhausted;
      }
      (*shared)(std::move(outcome));
    });
    if (!posted) (*shared)(posted);
  };
  co_return co_await AwaitCallback<Status>(std::move(start));
}

}  // namespace

asio::awaitable<Status> RelayConnection::HandshakeTls() {
  using Wait = RelaySocket::Descriptor;
  TlsStream& tls = *client_.accepted_tls();
  Status done = Fail(Errc::kWouldBlock, "");
  while (!done && done.error().code == Errc::kWouldBlock && !is_closed_) {
    co_await client_.descriptor().async_wait(tls.wants_write() ? Wait::wait_write : Wait::wait_read,
                                             asio::as_tuple(asio::use_awaitable));
    auto step = [&tls] { return tls.Handshake(); };
    done = co_await services_.handshakes.Run(step);
  }
  if (done) done = CheckCertificate(tls);
  if (!done && done.error().code == Errc::kMalformed) {
    LogFailedAuthentication({listener_name_, session_.client(), "SSL", tls.ClaimedName()},
                            done.error().detail);
    done.error().code = Errc::kInvalidArgument;
  }
  if (done && listeners_.routes_by_sni()) node_ = services_.config.sni->NodeOf(tls.ServerName());
  co_return done;
}

Status RelayConnection::CheckCertificate(const TlsStream& tls) const {
  const std::optional<std::string> name = tls.PeerName();
  if (!name || sasl_ != nullptr || listeners_.requires_upstream_sasl()) return {};
  const std::optional<std::string> user = tls.context().UserOf(*name);
  if (!user)
    return Fail(Errc::kMalformed, "no rule of ssl.principal.mapping.rules matches its certificate");
  LogAuthentication({listener_name_, session_.client(), "SSL", *user});
  return {};
}

Result<bool> RelayConnection::Admit(ApiKey key, std::int16_t version, std::size_t bytes) {
  const bool is_sasl = key == ApiKey::kSaslHandshake || key == ApiKey::kSaslAuthenticate;
  const bool is_versions = key == ApiKey::kApiVersions;
  if (sasl_ != nullptr) {
    GNEISS_RETURN_IF_ERROR(sasl_->CheckRequest(key));
    if (sasl_->has_failed() || (sasl_->is_unknown() && bytes > sasl_->token_bytes_max()))
      return Fail(Errc::kInvalidArgument, "it sent an invalid request during SASL authentication");
  } else if (listeners_.requires_upstream_sasl() && !is_sasl && !is_versions &&
             !session_.has_begun_sasl()) {
    return Fail(Errc::kInvalidArgument,
                "it has not authenticated with upstream, which a SASL listener requires");
  }
  if (link_.has_moved()) return Fail(Errc::kNotFound, "its broker has a new address");
  const bool passes_sasl =
      sasl_ == nullptr && services_.config.authentication != Authentication::kProxy;
  if (is_draining_) {
    interlude_ = Interlude::kDrain;
  } else if ((is_sasl && !passes_sasl) ||
             (is_versions &&
              (version < 0 || version > protocol::ApiVersionsRequest::kMaxVersion))) {
    interlude_ = Interlude::kRespond;
  } else if (!upstream_.is_open()) {
    interlude_ = Interlude::kConnect;
  } else if (!std::exchange(is_freshly_authenticated_, false) && active_at_ >= link_.renew_at) {
    interlude_ = Interlude::kReauthenticate;
  } else if (link_.is_substitute && !is_sasl && !is_versions) {
    interlude_ = Interlude::kConfirm;
  } else {
    // The second follows a version that upstream has refused.
    if (sasl_ != nullptr && sasl_->is_unknown() && ++early_requests_ == 2)
      sasl_->NoteVersionsTold();
    return true;
  }
  return false;
}

// A request that the proxy answers itself has to arrive whole.
Result<Need> RelayConnection::OnRequests(Input& in) {
  if (sasl_ == nullptr || !sasl_->expects_bare_token()) {
    GNEISS_ASSIGN_OR_RETURN(const Need need, session_.OnRequests(in, loop_.output, active_at_));
    if (need != Need::kOwner || interlude_ != Interlude::kRespond) return need;
  }
  if (in.size() < protocol::kFrameSizeBytes) return Need::kInput;
  if (sasl_ != nullptr && sasl_->expects_bare_token() &&
      LoadBigEndian<std::int32_t>(in.data()) == 0)
    return Need::kOwner;  // GSSAPI has an empty token
  GNEISS_ASSIGN_OR_RETURN(
      const std::size_t bytes,
      protocol::ParseFrameSize(in.first<protocol::kFrameSizeBytes>(),
                               sasl_ != nullptr ? sasl_->token_bytes_max() : kOwnRequestBytesMax));
  return in.size() - protocol::kFrameSizeBytes < bytes ? Need::kInput : Need::kOwner;
}

// An interlude waits for all responses, so that they stay in order.
asio::awaitable<Status> RelayConnection::Await(Need need) {
  while ((is_draining_ || !session_.is_idle()) && !ending_ && !is_closed_) {
    co_await responded_.Wait();
    if (need == Need::kResponse) break;
  }
  if (ending_ || is_closed_) co_return Fail(Errc::kShuttingDown, "closed");
  if (need == Need::kResponse) co_return Status();
  if (interlude_ == Interlude::kRespond) co_return co_await RespondItself();
  co_return co_await UseUpstream();
}

asio::awaitable<Status> RelayConnection::RespondItself() {
  std::string& carried = requests_.carried;
  const std::size_t bytes = LoadBigEndian<std::uint32_t>(AsBytes(carried).data());
  auto respond = [request = AsBytes(carried).subspan(protocol::kFrameSizeBytes, bytes),
                  sasl = sasl_.get()] { return Respond(request, sasl); };
  GNEISS_CO_ASSIGN_OR_RETURN(OwnResponse response, co_await services_.handshakes.Run(respond));
  carried = carried.substr(protocol::kFrameSizeBytes + bytes);
  carried.shrink_to_fit();
  const TimePoint respond_at = Clock::System().Now() + services_.failed_login_delay;
  while (!response.refusal.empty() && !is_closed_ && Clock::System().Now() < respond_at) {
    asio::steady_timer timer(idle_timer_.get_executor(), std::chrono::milliseconds(50));
    co_await timer.async_wait(asio::as_tuple(asio::use_awaitable));
  }
  Output out;
  out.Add(std::move(response.frame));
  out.ends_frame = true;
  GNEISS_CO_RETURN_IF_ERROR(client_.Write(out));
  while (client_.unsent_bytes() > 0 && !is_closed_) {
    co_await client_.descriptor().async_wait(RelaySocket::Descriptor::wait_write,
                                             asio::as_tuple(asio::use_awaitable));
    GNEISS_CO_RETURN_IF_ERROR(client_.Flush());
  }
  if (!response.refusal.empty()) co_return Fail(Errc::kInvalidArgument, response.refusal);
  co_return Status();
}

asio::awaitable<Status> RelayConnection::UseUpstream() {
  UpstreamNodes& nodes = services_.nodes;
  std::function<Status()> work = [this, &nodes] {
    if (interlude_ == Interlude::kConnect) return nodes.Connect(node_, link_);
    return interlude_ == Interlude::kConfirm ? nodes.Confirm(*node_, link_)
                                             : nodes.Reauthenticate(link_);
  };
  is_link_in_use_ = true;
  Status outcome = co_await RunOn(nodes.WorkerFor(node_), std::move(work));
  is_link_in_use_ = false;
  is_freshly_authenticated_ = true;  // however short the session is, one request passes
  if (outcome && !is_closed_ && !upstream_.is_open()) {
    upstream_.Borrow(*link_.client);
    session_.set_upstream(HostAndPort(link_.address.host, link_.address.port));
    responses_.is_running = are_responses_parked_ = true;
  }
  if (std::exchange(are_responses_parked_, false)) Continue(responses_, Need::kInput);
  co_return outcome;
}

HostPort RelayConnection::Advertise(BrokerId node, const HostPort& address) {
  if (!services_.nodes.Learn(node, address)) return {advertised_host_, 0};
  return listeners_.AddressOf(node, advertised_host_);
}

}  // namespace gneiss::server::proxy
