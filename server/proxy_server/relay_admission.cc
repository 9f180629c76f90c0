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

#include <glog/logging.h>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "protocol/frame.h"
#include "protocol/messages/api_versions.h"
#include "server/base/loops/await_callback.h"
#include "server/base/text.h"
#include "server/net/handshake_step.h"
#include "server/proxy_server/own_responses.h"
#include "server/proxy_server/relay_connection.h"
#include "server/security/authentication_log.h"
#include "server/security/certificate_hosts.h"

namespace gneiss::server::proxy {
namespace {

constexpr std::size_t kOwnRequestBytesMax = std::size_t{64}
                                            << 10;  // without sasl.server.max.receive.size

// With its size field. REQUIRES: `in` has that field.
std::size_t WholeFrameBytes(std::span<const std::byte> in) {
  return protocol::kFrameSizeBytes + LoadBigEndian<std::uint32_t>(in.data());
}

}  // namespace

asio::awaitable<Status> RelayConnection::HandshakeTls() {
  using Wait = RelaySocket::Descriptor;
  TlsStream& tls = *client_.accepted_tls();
  const auto presence = std::make_shared<ClientPresence>(client_.descriptor().native_handle());
  Status done = Fail(Errc::kWouldBlock, "");
  while (!done && done.error().code == Errc::kWouldBlock && !is_closed_) {
    co_await client_.descriptor().async_wait(tls.wants_write() ? Wait::wait_write : Wait::wait_read,
                                             asio::as_tuple(asio::use_awaitable));
    done = co_await StepHandshake(services_.logins, tls, listener_name_, presence);
  }
  if (done) done = CheckCertificate(tls);
  if (done) login_->Watch(tls.certificate());
  if (!done && done.error().code == Errc::kMalformed) {
    LogFailedAuthentication({listener_name_, session_.client(), "SSL", tls.ClaimedName()},
                            done.error().detail);
    done.error().code = Errc::kInvalidArgument;
  }
  if (done && listeners_.routes_by_sni()) {
    link_.node = services_.config.sni->NodeOf(tls.ServerName());
  } else if (done && !listeners_.has_advertised_host()) {
    ChooseAdvertisedHost(tls);
  }
  co_return done;
}

// The client will verify the certificate against it. Java sends no SNI for "localhost".
void RelayConnection::ChooseAdvertisedHost(const TlsStream& tls) {
  if (IsCertificateFor(tls.context(), advertised_host_)) return;
  std::string name(tls.ServerName());
  if (name.empty() && (advertised_host_ == "127.0.0.1" || advertised_host_ == "::1"))
    name = "localhost";
  if (!name.empty() && IsHost(name) && IsCertificateFor(tls.context(), name)) {
    advertised_host_ = std::move(name);
    return;
  }
  LOG_EVERY_T(WARNING, 300) << "proxy: the certificate does not cover the advertised host "
                            << advertised_host_
                            << "; set advertised.listeners listener=" << listener_name_;
}

Status RelayConnection::CheckCertificate(const TlsStream& tls) {
  const std::optional<std::string> name = tls.PeerName();
  if (!name || sasl_ != nullptr || listeners_.requires_upstream_sasl()) return {};
  const std::optional<std::string> user = tls.context().UserOf(*name);
  if (!user)
    return Fail(Errc::kMalformed, "no rule of ssl.principal.mapping.rules matches its certificate");
  LogAuthentication({listener_name_, session_.client(), "SSL", *user});
  session_.set_user(*user);
  return {};
}

Status RelayConnection::CheckAuthentication(const RequestHead& request) {
  if (sasl_ != nullptr) {
    GNEISS_RETURN_IF_ERROR(sasl_->CheckRequest(request.api.key));
    if (sasl_->has_failed() || (sasl_->is_unknown() && request.bytes > sasl_->token_bytes_max()))
      return Fail(Errc::kInvalidArgument, "it sent an invalid request during SASL authentication");
  } else if (listeners_.requires_upstream_sasl() && !session_.has_begun_sasl() &&
             !HandshakeObserver::Observes(request.api.key)) {
    return Fail(Errc::kInvalidArgument,
                "it has not authenticated with upstream, which a SASL listener requires");
  }
  return {};
}

Result<bool> RelayConnection::Admit(const RequestHead& request) {
  const ApiKey key = request.api.key;
  const std::int16_t version = request.version;
  const bool is_sasl = key == ApiKey::kSaslHandshake || key == ApiKey::kSaslAuthenticate;
  const bool is_versions = key == ApiKey::kApiVersions;
  GNEISS_RETURN_IF_ERROR(CheckAuthentication(request));
  // A request without acks would not be repeated, and the old address may still work.
  if (link_.has_moved() && request.has_response)
    return Fail(Errc::kNotFound, "its broker has a new address");
  const bool passes_sasl =
      sasl_ == nullptr && services_.config.authentication != Authentication::kProxy;
  if (is_draining_ || drops_response()) {
    interlude_ = Interlude::kDrain;
  } else if ((is_sasl && !passes_sasl) ||
             (is_versions &&
              (version < 0 || version > protocol::ApiVersionsRequest::kMaxVersion))) {
    interlude_ = Interlude::kRespond;
  } else if (!upstream_.is_open()) {
    interlude_ = Interlude::kConnect;
  } else if (!std::exchange(is_freshly_authenticated_, false) && active_at_ >= link_.renew_at) {
    interlude_ = Interlude::kReauthenticate;
  } else if (!is_verified_ && !is_sasl && !is_versions) {
    interlude_ = Interlude::kConfirm;
  } else if (injection_ != nullptr && HoldsForFault(request)) {
    interlude_ = Interlude::kFault;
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
    if (need != Need::kOwner) return need;
    if (interlude_ == Interlude::kFault && injection_->pending->action == Fault::Action::kError)
      return in.size() < WholeFrameBytes(in) ? Need::kInput : need;
    if (interlude_ != Interlude::kRespond) return need;
  }
  if (in.size() < protocol::kFrameSizeBytes) return Need::kInput;
  if (sasl_ != nullptr && sasl_->expects_bare_token() &&
      WholeFrameBytes(in) == protocol::kFrameSizeBytes)
    return Need::kOwner;  // GSSAPI has an empty token
  GNEISS_ASSIGN_OR_RETURN(
      const std::size_t bytes,
      protocol::ParseFrameSize(in.first<protocol::kFrameSizeBytes>(),
                               sasl_ != nullptr ? sasl_->token_bytes_max() : kOwnRequestBytesMax));
  return in.size() - protocol::kFrameSizeBytes < bytes ? Need::kInput : Need::kOwner;
}

// With the last SASL response the client would send its backlog, so the link is verified first.
Result<Need> RelayConnection::OnResponses(Input& in) {
  if (drops_response() && !in.empty()) return Need::kOwner;
  Result<Need> need = session_.OnResponses(in, loop_.output, active_at_);
  if (is_verified_ || !need) return need;
  services_.nodes.directory().NoteResponse(link_.address);
  if (!session_.handshake().is_authenticated() || !session_.is_idle() ||
      session_.requests().is_open() || is_blocked() || ending_)
    return need;
  for (const auto& piece : loop_.output.pieces) withheld_ += AsText(piece);
  loop_.output.Clear();
  is_link_in_use_ = true;
  return Need::kOwner;
}

// An interlude waits for all responses, so that they stay in order.
asio::awaitable<Status> RelayConnection::Await(Need need) {
  const auto must_wait = [this] {
    return is_draining_ || drops_response() || !session_.is_idle() || responses_.is_held;
  };
  while (must_wait() && !ending_ && !is_closed_) {
    co_await responded_.Wait();
    if (need == Need::kResponse && !responses_.is_held) break;
  }
  if (ending_ || is_closed_) co_return Fail(Errc::kShuttingDown, "closed");
  if (need == Need::kResponse || (interlude_ == Interlude::kConfirm && is_verified_))
    co_return Status();
  if (interlude_ == Interlude::kRespond) co_return co_await RespondItself();
  if (interlude_ == Interlude::kFault) co_return co_await InjectFault();
  Status used = co_await UseUpstream(interlude_);
  if (!used) session_.Refuse(AsBytes(requests_.carried), used.error());
  co_return used;
}

// REQUIRES: it has arrived whole.
std::string RelayConnection::TakeRequest() {
  std::string request = std::move(requests_.carried);
  const std::size_t bytes = WholeFrameBytes(AsBytes(request));
  requests_.carried = request.substr(bytes);
  request.resize(bytes);
  return request;
}

asio::awaitable<Status> RelayConnection::RespondItself() {
  const std::string request = TakeRequest();
  auto respond = [body = AsBytes(request).subspan(protocol::kFrameSizeBytes), sasl = sasl_.get()] {
    return Respond(body, sasl);
  };
  const Claim claim{.lane = "listener=" + listener_name_, .is_continuation = true};
  GNEISS_CO_ASSIGN_OR_RETURN(OwnResponse response, co_await services_.logins.Run(respond, claim));
  if (!response.refusal.empty()) {
    co_await Pause(services_.failed_login_delay);
  } else if (sasl_ != nullptr && !sasl_->is_unknown()) {
    session_.set_user(sasl_->user());
    login_->Watch(sasl_->proof());
    if (!is_verified_) GNEISS_CO_RETURN_IF_ERROR(co_await UseUpstream(Interlude::kConfirm));
  }
  GNEISS_CO_RETURN_IF_ERROR(co_await Send(std::move(response.frame)));
  if (!response.refusal.empty()) co_return Fail(Errc::kInvalidArgument, response.refusal);
  co_return Status();
}

asio::awaitable<Status> RelayConnection::ConfirmAndSend() {
  GNEISS_CO_RETURN_IF_ERROR(co_await UseUpstream(Interlude::kConfirm));
  co_return co_await Send(std::exchange(withheld_, {}));
}

asio::awaitable<Status> RelayConnection::Send(std::string frame) {
  Output out;
  out.Add(std::move(frame));
  out.ends_frame = true;
  GNEISS_CO_RETURN_IF_ERROR(client_.Write(out));
  while (client_.unsent_bytes() > 0 && !is_closed_) {
    co_await client_.descriptor().async_wait(RelaySocket::Descriptor::wait_write,
                                             asio::as_tuple(asio::use_awaitable));
    GNEISS_CO_RETURN_IF_ERROR(client_.Flush());
  }
  co_return Status();
}

asio::awaitable<void> RelayConnection::Pause(std::chrono::milliseconds time) {
  if (is_closed_) co_return;
  pause_timer_.expires_after(time);
  co_await pause_timer_.async_wait(asio::as_tuple(asio::use_awaitable));
}

asio::awaitable<Status> RelayConnection::UseUpstream(Interlude purpose) {
  if (is_closed_) co_return Fail(Errc::kShuttingDown, "closed");
  UpstreamNodes& nodes = services_.nodes;
  if (purpose == Interlude::kConnect)
    link_.defers_login =
        sasl_ != nullptr && services_.config.authentication == Authentication::kProxy;
  auto work = [this, &nodes, purpose] {
    if (purpose == Interlude::kConnect) return nodes.Connect(link_);
    return purpose == Interlude::kConfirm ? nodes.Confirm(link_, session_.handshake())
                                          : nodes.Reauthenticate(link_);
  };
  auto start = [this, &nodes, work](auto done) {
    nodes.Submit(link_.node, {&link_.interrupter, work, std::move(done), upstream_.is_open()});
  };
  is_link_in_use_ = true;
  WatchForDeparture();
  const Status outcome = co_await AwaitCallback<Status>(std::move(start));
  pause_timer_.cancel();
  is_link_in_use_ = false;
  if (!outcome) {
    End(requests_, outcome.error());
    Close(ending_.value_or(CloseReason::kPeer));  // the link may be in the middle of a response
    co_return outcome;
  }
  if (is_closed_) co_return Fail(Errc::kShuttingDown, "closed");
  is_verified_ = link_.is_verified;
  is_freshly_authenticated_ = true;  // however short the session is, one request passes
  session_.set_upstream(HostAndPort(link_.address.host, link_.address.port));
  if (!upstream_.is_open()) {
    upstream_.Borrow(*link_.client);
    responses_.is_running = responses_.is_parked = true;
    if (!is_verified_ && !link_.node) WatchForFirstResponse();
  }
  for (Direction* const direction : {&responses_, &requests_}) {
    if (std::exchange(direction->is_parked, false)) Continue(*direction, Need::kInput);
  }
  co_return Status();
}

HostPort RelayConnection::Advertise(BrokerId node, const HostPort& address) {
  if (!services_.nodes.directory().Learn(node, address)) return {advertised_host_, 0};
  return listeners_.AddressOf(node, advertised_host_);
}

}  // namespace gneiss::server::proxy
