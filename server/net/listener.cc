// SPDX-License-Identifier: Apache-2.0
#include "server/net/listener.h"

#include <algorithm>
#include <atomic>
#include <exception>
#include <utility>

#include <glog/logging.h>
#include <sys/socket.h>
#include <array>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cerrno>

#include "protocol/base/backoff.h"
#include "server/base/address_text.h"
#include "server/base/limits.h"
#include "server/net/dispatch/api_server.h"
#include "server/net/loop_choice.h"
#include "server/net/proxy_protocol.h"
#include "server/quota/client_quotas.h"
#include "server/security/certificate_hosts.h"
#include "server/security/credential_changes.h"

namespace gneiss::server {
namespace {

using asio::ip::tcp;
using boost::system::error_code;

std::uint64_t NextNumber() {
  static std::atomic<std::uint64_t> last = 0;
  return ++last;
}

asio::awaitable<void> Pause(std::chrono::milliseconds time) {
  asio::steady_timer timer(co_await asio::this_coro::executor, time);
  co_await timer.async_wait(asio::as_tuple(asio::use_awaitable));
}

constexpr std::chrono::seconds kProxyHeaderTimeout{10};

// Leaves what follows it in the socket. Errors: also kShuttingDown if the peer has closed.
Result<ProxyHeader> TakeProxyHeader(int socket) {
  std::array<char, kProxyHeaderBytesMax> input{};
  const ssize_t peeked = ::recv(socket, input.data(), input.size(), MSG_PEEK | MSG_DONTWAIT);
  if (peeked == 0 || (peeked < 0 && errno != EAGAIN)) return Fail(Errc::kShuttingDown, "closed");
  auto header = ParseProxyHeader({input.data(), peeked < 0 ? 0 : static_cast<std::size_t>(peeked)});
  if (header && ::recv(socket, input.data(), header->bytes, MSG_DONTWAIT) < 0)
    return Fail(Errc::kShuttingDown, "closed");
  return header;
}

}  // namespace

Result<std::shared_ptr<Listener>> Listener::Open(ListenerOptions options,
                                                 std::vector<LoopWithConnections*> loops,
                                                 ConnectionCounts& counts,
                                                 ListenerServices services) {
  std::shared_ptr<Listener> listener(
      new Listener(std::move(options), std::move(loops), counts, std::move(services)));
  GNEISS_RETURN_IF_ERROR(listener->Bind());
  return listener;
}

Listener::Listener(ListenerOptions options, std::vector<LoopWithConnections*> loops,
                   ConnectionCounts& counts, ListenerServices services)
    : number_(NextNumber()),
      options_(std::move(options)),
      loops_(std::move(loops)),
      counts_(counts),
      services_(std::move(services)),
      port_(options_.listen.port),
      security_(options_.security) {}

ListenerConfig Listener::config() const {
  ListenerConfig config = options_.listen;
  config.port = port_;
  return config;
}

std::string Listener::Uri() const {
  const std::string host = options_.listen.host.empty() ? "0.0.0.0" : options_.listen.host;
  return options_.listen.name + "://" + HostAndPort(host, port_);
}

bool Listener::Is(const ListenerConfig& config) const {
  const ListenerConfig& own = options_.listen;
  return own.name == config.name && own.protocol == config.protocol && own.host == config.host &&
         (config.port == own.port || config.port == port_);
}

bool Listener::ListensOn(const tcp::endpoint& address) const {
  return address.port() == port_ && std::ranges::any_of(acceptors_, [&](const auto& acceptor) {
           error_code error;
           const tcp::endpoint own = acceptor->local_endpoint(error);
           return !error && (own == address || (own.address().is_unspecified() &&
                                                own.protocol() == address.protocol()));
         });
}

void Listener::LetSharePort(bool may) {
  for (const std::unique_ptr<Acceptor>& acceptor : acceptors_) {
    SetPortSharing(acceptor->native_handle(), may);
  }
}

Status Listener::Bind() {
  const ListenerConfig& listen = options_.listen;
  asio::io_context& loop = loops_.front()->loop.context();
  const ListeningOptions options{.backlog = options_.backlog,
                                 .receive_buffer_bytes = options_.receive_buffer_bytes,
                                 .shares_port = options_.shares_port,
                                 .binds_only = options_.binds_only};
  auto endpoints = EndpointsOf(loop, listen.host, listen.port);
  if (!endpoints) return Refusal(endpoints.error());
  auto bound = ListenOn(loop, std::move(*endpoints), options);
  if (!bound) return Refusal(bound.error());
  acceptors_ = std::move(*bound);
  port_ = acceptors_.front()->local_endpoint().port();
  return {};
}

std::unexpected<Error> Listener::Refusal(const Error& error) const {
  return Fail(error.code, "cannot listen on " + Uri() + ": " + error.detail);
}

Status Listener::Listen() {
  const Status listens = server::Listen(acceptors_, options_.backlog);
  if (!listens) return Refusal(listens.error());
  return {};
}

bool Listener::IsOpenToAnyone() const {
  return !options_.security.demands_login() && AreReachable(acceptors_);
}

void Listener::Start() {
  if (options_.warns_if_open && IsOpenToAnyone()) {
    LOG(WARNING) << "other machines can connect without authentication listener=" << Uri();
  }
  for (const std::unique_ptr<Acceptor>& acceptor : acceptors_) {
    Supervise(services_.tasks, acceptor->get_executor(), "listener",
              AcceptLoop(shared_from_this(), *acceptor));
  }
}

void Listener::StopAccepting() {
  stopped_ = true;
  // Takes a listening socket out of the kernel's tables at once, whoever waits for it.
  for (const std::unique_ptr<Acceptor>& acceptor : acceptors_) {
    ::shutdown(acceptor->native_handle(), SHUT_RD);
  }
}

void Listener::Close() {
  stopped_ = true;
  if (watch_timer_) watch_timer_->cancel();
  error_code ignored;
  for (const std::unique_ptr<Acceptor>& acceptor : acceptors_) acceptor->close(ignored);
}

asio::awaitable<void> Listener::AcceptLoop(std::shared_ptr<Listener> self, Acceptor& acceptor) {
  while (!self->stopped_) {
    try {
      co_await self->AcceptOne(acceptor);
      continue;
    } catch (const std::exception& error) {  // no memory: there may be some again
      LOG_EVERY_T(WARNING, 10) << "a connection is lost listener=" << self->options_.listen.name
                               << ": " << error.what();
    }
    co_await Pause(limits::kAcceptRetryInterval);
  }
}

asio::awaitable<void> Listener::AcceptOne(Acceptor& acceptor) {
  std::vector<std::int64_t> open(loops_.size());
  for (std::size_t i = 0; i < open.size(); ++i) open[i] = loops_[i]->assigned;
  LoopWithConnections& target = *loops_[ChooseLoop(open, next_loop_)];
  auto [error, socket] =
      co_await acceptor.async_accept(target.loop.context(), asio::as_tuple(asio::use_awaitable));
  if (!error) {
    co_await AwaitRoom();
    co_await RenewSecurity();
    Welcome(std::move(socket), target);
  } else if (!stopped_ && error != asio::error::connection_aborted) {
    LOG_EVERY_T(WARNING, 10) << "cannot accept a connection listener=" << options_.listen.name
                             << ": " << error.message();
    co_await Pause(limits::kAcceptRetryInterval);
  }
}

asio::awaitable<void> Listener::AwaitRoom() {
  const std::string& name = options_.listen.name;
  while (!stopped_) {
    std::chrono::nanoseconds wait = limits::kAcceptRetryInterval;
    if (counts_.HasRoom(name)) {
      wait = counts_.DelayOfNext(name, services_.clock.Now());
    } else {
      LOG_EVERY_T(WARNING, 60) << "connection limit reached, new connections wait "
                                  "(max.connections, LimitNOFILE) listener="
                               << name;
    }
    if (wait.count() <= 0) co_return;
    co_await Pause(
        std::min(std::chrono::ceil<std::chrono::milliseconds>(wait), limits::kAcceptRetryInterval));
  }
}

asio::awaitable<void> Listener::RenewSecurity() {
  if (options_.listen.protocol == SecurityProtocol::kPlaintext) co_return;
  const TimePoint now = std::chrono::steady_clock::now();
  const bool look = now - security_checked_ >= limits::kCertificateCheckInterval;
  if (!options_.renew_security || (rereads_applied_ == rereads_requested_ && !look)) co_return;
  security_checked_ = now;
  // Changed settings hold from this connection on.
  if (rereads_applied_ != rereads_requested_)
    co_return co_await CheckFiles(shared_from_this(), nullptr);
  // The files may be on a disk that hangs. Then the listener goes on with what it has.
  if (!file_check_.expired()) co_return;
  const auto timer = std::make_shared<asio::steady_timer>(co_await asio::this_coro::executor,
                                                          limits::kCertificateCheckInterval);
  file_check_ = timer;
  Supervise(services_.tasks, timer->get_executor(), "security files",
            CheckFiles(shared_from_this(), timer));
  co_await timer->async_wait(asio::as_tuple(asio::use_awaitable));
}

void Listener::RereadSecurity() {
  ++rereads_requested_;
  asio::post(loops_.front()->loop.context(), [weak = weak_from_this()] {
    const std::shared_ptr<Listener> self = weak.lock();
    if (self != nullptr && self->watch_timer_) self->watch_timer_->cancel();
  });
}

asio::awaitable<void> Listener::WatchSecurity(std::shared_ptr<Listener> self) {
  while (!self->stopped_) {
    self->watch_timer_->expires_after(limits::kCertificateCheckInterval);
    co_await self->watch_timer_->async_wait(asio::as_tuple(asio::use_awaitable));
    try {
      if (!self->stopped_) co_await CheckFiles(self, nullptr);
    } catch (const std::bad_alloc&) {
      continue;  // there may be memory again
    }
  }
}

asio::awaitable<void> Listener::CheckFiles(std::shared_ptr<Listener> self,
                                           std::shared_ptr<asio::steady_timer> waiter) {
  auto work = [&self] {
    self->RefreshSecurity();
    return true;
  };
  const Claim claim{"listener=" + self->options_.listen.name};
  co_await self->services_.security_files.Run(std::move(work), claim);
  if (waiter != nullptr) waiter->cancel();
}

void Listener::RefreshSecurity() {
  if (!options_.renew_security) return;
  const MutexLock renewal(renewal_mutex_);
  const std::uint64_t requested = rereads_requested_;
  const bool reread = requested != rereads_applied_;
  if (!reread && !security().NeedsRenewal()) return;
  ListenerSecurity renewed = options_.renew_security(security());
  LOG_IF(INFO, !reread && !renewed.retry_at)
      << "reloaded changed security files listener=" << options_.listen.name;
  renewed.current_sasl = [weak = weak_from_this()]() -> std::shared_ptr<const SaslSettings> {
    const std::shared_ptr<Listener> self = weak.lock();
    if (self == nullptr) return nullptr;
    self->RefreshSecurity();
    return self->security().sasl;
  };
  const MutexLock lock(security_mutex_);
  security_ = std::move(renewed);
  rereads_applied_ = requested;
  CredentialChanges::Note();
}

ListenerSecurity Listener::security() const {
  const MutexLock lock(security_mutex_);
  return security_;
}

void Listener::Welcome(tcp::socket socket, LoopWithConnections& target) {
  if (stopped_) return;  // it came in the last moment
  if (security().refuses_clients) return;
  error_code error;
  const tcp::endpoint peer = socket.remote_endpoint(error);
  if (error) return;  // gone already
  const tcp::endpoint local = socket.local_endpoint(error);
  if (error) return;
  const auto has_peer = [&peer](const AddressRange& range) {
    return range.Contains(Unmapped(peer.address()));
  };
  if (std::ranges::none_of(options_.trusted_proxies, has_peer))
    return CountAndLetIn(std::move(socket), target, peer, local);
  Supervise(services_.tasks, loops_.front()->loop.executor(), "PROXY protocol",
            ReadProxyHeader(shared_from_this(), std::move(socket), target, peer, local));
}

// It polls, since the socket belongs to another loop. The header nearly always comes at once.
asio::awaitable<void> Listener::ReadProxyHeader(std::shared_ptr<Listener> self, tcp::socket socket,
                                                LoopWithConnections& target, tcp::endpoint peer,
                                                tcp::endpoint local) {
  const std::string& name = self->options_.listen.name;
  // With its port it counts against max.connections, but against no limit of an address.
  const std::string balancer = HostAndPort(Unmapped(peer.address()).to_string(), peer.port());
  const bool is_counted = self->counts_.TryAdd(name, balancer);
  const TimePoint deadline = Clock::System().Now() + kProxyHeaderTimeout;
  Backoff backoff(std::chrono::milliseconds(1), std::chrono::milliseconds(50));
  Result<ProxyHeader> header = TakeProxyHeader(socket.native_handle());
  while (!header && header.error().code == Errc::kWouldBlock && !self->stopped_ &&
         Clock::System().Now() < deadline) {
    co_await Pause(std::chrono::ceil<std::chrono::milliseconds>(backoff.Next()));
    header = TakeProxyHeader(socket.native_handle());
  }
  if (is_counted) self->counts_.Remove(name, balancer);
  if (self->stopped_) co_return;
  if (header) {
    self->CountAndLetIn(std::move(socket), target, header->source.value_or(peer),
                        header->destination.value_or(local));
  } else if (header.error().code != Errc::kShuttingDown) {
    self->services_.complaints.Closing(balancer, name, header.error().detail);
  }
}

void Listener::CountAndLetIn(tcp::socket socket, LoopWithConnections& target,
                             const tcp::endpoint& peer, const tcp::endpoint& local) {
  const std::string ip = Unmapped(peer.address()).to_string();
  if (!counts_.TryAdd(options_.listen.name, ip)) {
    services_.complaints.Closing(HostAndPort(ip, peer.port()), options_.listen.name,
                                 "its address has max.connections.per.ip connections already");
    loops_.front()->metrics.connections_refused.Add();  // this runs there
    return;
  }
  try {
    LetIn(std::move(socket), target, peer, local, ip);
  } catch (...) {
    counts_.Remove(options_.listen.name, ip);
    throw;
  }
}

void Listener::LetIn(tcp::socket socket, LoopWithConnections& target, const tcp::endpoint& peer,
                     const tcp::endpoint& local, const std::string& ip) {
  const auto pause = services_.quotas
                         ? services_.quotas().Charge(QuotaKind::kConnection, {.user = ip}, 1)
                         : std::chrono::milliseconds(0);
  if (pause.count() > 0) {
    services_.quotas().TakeBack(QuotaKind::kConnection, {.user = ip}, 1);  // it was not let in
    loops_.front()->metrics.connections_refused.Add();
    Supervise(services_.tasks, loops_.front()->loop.executor(), "refused connection",
              CloseLater(shared_from_this(), std::move(socket), ip, pause));
    return;
  }
  SetOptions(socket);
  auto on_closed = [&counts = counts_, &target, listener = options_.listen.name, ip] {
    --target.assigned;
    counts.Remove(listener, ip);
  };
  ListenerSecurity accepted_with = security();
  accepted_with.latest = [weak = weak_from_this()]() -> std::optional<ListenerSecurity> {
    const std::shared_ptr<Listener> self = weak.lock();
    return self == nullptr ? std::nullopt : std::optional(self->security());
  };
  if (options_.renew_security && !watch_timer_) {
    watch_timer_.emplace(loops_.front()->loop.context());
    Supervise(services_.tasks, watch_timer_->get_executor(), "security watch",
              WatchSecurity(shared_from_this()));
  }
  services_.serve({std::move(socket), Describe(peer, local), HostAndPort(ip, peer.port()),
                   std::move(accepted_with), number_, std::move(on_closed)},
                  target);
  ++target.assigned;
}

// Those that try again at once are slowed down by it.
asio::awaitable<void> Listener::CloseLater(std::shared_ptr<Listener> self, tcp::socket socket,
                                           std::string ip, std::chrono::milliseconds pause) {
  const auto end = std::chrono::steady_clock::now() + pause;
  while (!self->stopped_ && std::chrono::steady_clock::now() < end) {
    co_await Pause(std::min(pause, limits::kAcceptRetryInterval));
  }
  error_code ignored;
  socket.close(ignored);
  self->counts_.Remove(self->options_.listen.name, ip);
}

void Listener::SetOptions(tcp::socket& socket) const {
  error_code ignored;  // none of these is worth refusing a client for
  socket.set_option(tcp::no_delay(true), ignored);
  socket.set_option(tcp::socket::keep_alive(true), ignored);
  if (options_.send_buffer_bytes) {
    socket.set_option(tcp::socket::send_buffer_size(*options_.send_buffer_bytes), ignored);
  }
}

ConnectionInfo Listener::Describe(const tcp::endpoint& peer, const tcp::endpoint& local) const {
  ConnectionInfo info;
  info.listener = options_.listen.name;
  info.protocol = options_.listen.protocol;
  info.client_host = JavaAddress(Unmapped(peer.address()));
  info.client_port = peer.port();
  const std::string peer_host = Unmapped(peer.address()).to_string();
  std::string own_host =
      peer_host == options_.host_gateway ? "localhost" : Unmapped(local.address()).to_string();
  // Clients verify the certificate against the advertised host.
  const auto tls = options_.advertised ? nullptr : security().tls;
  if (tls && IsCertificateFor(*tls, options_.listen.host) && !IsCertificateFor(*tls, own_host))
    own_host = options_.listen.host;
  info.advertised = options_.advertised.value_or(Endpoint{own_host, local.port()});
  if (info.advertised.host.empty()) info.advertised.host = own_host;
  if (info.advertised.port == 0) info.advertised.port = port_;
  return info;
}

}  // namespace gneiss::server
