// SPDX-License-Identifier: Apache-2.0
// How a connection finds out who its client is: the handshake of TLS, and old clients' bare tokens.
// Logins by SaslHandshake and SaslAuthenticate are requests like others (server/handlers/).

#include <algorithm>
#include <optional>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "server/base/loops/work_queues.h"
#include "server/net/connection.h"
#include "server/net/handshake_step.h"
#include "server/security/authentication_log.h"

namespace gneiss::server {

asio::awaitable<void> Connection::ShakeHands(std::shared_ptr<Connection> self) {
  Connection& c = *self;
  while (!c.closed_) {
    // The client begins.
    co_await c.socket_.async_wait(c.tls_->wants_write() ? asio::ip::tcp::socket::wait_write
                                                        : asio::ip::tcp::socket::wait_read,
                                  asio::as_tuple(asio::use_awaitable));
    if (c.closed_) co_return;
    Status done = co_await Step(self);
    if (c.closed_) co_return;
    if (done) done = c.TakeCertificate();
    if (done) {
      c.is_secure_ = true;
      c.login_->Watch(c.tls_->certificate());
      c.StartLoops();
      co_return;
    }
    if (done.error().code == Errc::kWouldBlock) continue;
    if (done.error().code == Errc::kShuttingDown) {
      c.Close(CloseReason::kPeer);
      co_return;
    }
    LogFailedAuthentication({c.info_.listener, c.peer_, "SSL", c.tls_->ClaimedName()},
                            done.error().detail);
    c.HoldRequests(c.services_.failed_login_delay);
    while (!c.closed_ && c.paused_) co_await c.turn_.Wait();
    if (c.closed_) co_return;
    c.services_.complaints.Closing(c.peer_, c.info_.listener, done.error().detail);
    c.Close(CloseReason::kUnknownUser);
  }
}

asio::awaitable<Status> Connection::Step(std::shared_ptr<Connection> self) {
  Connection& c = *self;
  c.is_stepping_ = true;
  Status done = co_await StepHandshake(c.services_.server.queues().logins(), *c.tls_,
                                       c.info_.listener, c.info_.presence);
  c.is_stepping_ = false;
  boost::system::error_code ignored;
  if (c.closed_) c.socket_.close(ignored);
  co_return done;
}

Status Connection::TakeCertificate() {
  if (info_.protocol != SecurityProtocol::kSsl) return {};  // SASL says who it is
  const std::optional<std::string> name = tls_->PeerName();
  if (!name) return {};
  std::optional<std::string> user = tls_context_->UserOf(*name);
  if (!user) {
    return Fail(Errc::kMalformed,
                "no rule of ssl.principal.mapping.rules matches its certificate, " + *name);
  }
  LogAuthentication({info_.listener, peer_, "SSL", *user});
  info_.principal.name = std::move(*user);
  return {};
}

void Connection::LimitFrames() {
  if (sasl_ == nullptr) return;
  const std::size_t bytes_max = services_.limits.request_bytes_max;
  reader_.set_frame_bytes_max(sasl_->is_unknown() ? std::min(sasl_->token_bytes_max(), bytes_max)
                                                  : bytes_max);
}

asio::awaitable<void> Connection::ServeBareToken(std::shared_ptr<Connection> self,
                                                 SharedBytes token) {
  Connection& c = *self;
  const SaslSession::Progress progress = c.sasl_->Authenticate(token.text());
  if (progress.error != protocol::ErrorCode::kNone) {
    c.HoldRequests(c.services_.failed_login_delay);
    while (!c.closed_ && c.paused_) co_await c.turn_.Wait();
    c.has_last_response_ = true;
    c.BreakOff(c.responses_.Reserve(), CloseReason::kUnknownUser, progress.message);
    while (!c.closed_) co_await c.turn_.Wait();
    co_return;
  }
  c.info_.principal.name = c.sasl_->is_unknown() ? c.info_.principal.name : c.sasl_->user();
  c.login_->Watch(c.sasl_->proof());
  c.LimitFrames();
  c.reader_.set_allows_empty(c.sasl_->expects_bare_token());
  if (c.sasl_->omits_bare_response()) co_return;
  wire::Writer out;
  out.WriteInt32(static_cast<std::int32_t>(progress.token.size()));
  out.WriteRaw(AsBytes(progress.token));
  c.responses_.Complete(c.responses_.Reserve(), out.TakeFragments(), {});
  c.output_.Notify();
}

}  // namespace gneiss::server
