// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/http_server.h"

#include <cerrno>
#include <cstdint>
#include <exception>
#include <optional>
#include <utility>

#include <glog/logging.h>
#include <sys/stat.h>
#include <unistd.h>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/error.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "server/base/address_text.h"
#include "server/base/limits.h"
#include "server/base/loops/event_loop.h"
#include "server/base/loops/live_tasks.h"
#include "server/net/http/beast.h"
#include "server/net/http/http_dispatcher.h"
#include "server/net/http/http_security.h"
#include "server/net/http/http_slots.h"
#include "server/net/http/http_stream.h"
#include "server/net/http/local_socket.h"
#include "server/net/listening_sockets.h"
#include "server/security/authentication_log.h"
#include "server/security/client_certificate.h"
#include "server/security/distinguished_name.h"

namespace gneiss::server {
namespace {

namespace beast = boost::beast;
using asio::ip::tcp;
using Local = asio::local::stream_protocol;
using boost::system::error_code;

constexpr auto kAsTuple = asio::as_tuple(asio::use_awaitable);

using TlsSocket = asio::ssl::stream<beast::basic_stream<tcp>>;

HttpPeer HttpPeerOf(const beast::basic_stream<tcp>& stream) {
  error_code error;
  const asio::ip::address address = Unmapped(stream.socket().remote_endpoint(error).address());
  return {.is_local = !error && address.is_loopback(), .host = address.to_string()};
}

// Whom the certificate is for that the peer has shown; "" if there is none.
std::string UserOf(TlsSocket& stream, const TlsContext& tls) {
  const X509* const certificate = ::SSL_get0_peer_certificate(stream.native_handle());
  if (certificate == nullptr) return "";
  return tls.UserOf(DistinguishedName(::X509_get_subject_name(certificate))).value_or("");
}

Status OpenUnix(Local::acceptor& acceptor, const std::string& name) {
  ::unlink(name.c_str());  // of a broker that was killed; the directory's lock is ours
  error_code error;
  acceptor.open(Local(), error);
  // The socket's file is made with the socket's own mode: never, not for a moment, with a wider
  // one.
  if (!error && ::fchmod(acceptor.native_handle(), S_IRUSR | S_IWUSR) != 0) {
    error = error_code(errno, boost::system::system_category());
  }
  if (!error) acceptor.bind(Local::endpoint(name), error);
  if (!error) acceptor.listen(limits::kHttpConnectionsMax, error);
  if (error) return Fail(Errc::kStorage, error.message());
  return {};
}

}  // namespace

class HttpServer::Impl {
 public:
  explicit Impl(HttpServerOptions options) : options_(std::move(options)) {}

  ~Impl() {
    dispatcher_.Stop();  // before the loop, which its callers wait upon
    loop_.Stop();
    if (socket_path_ != nullptr) ::unlink(socket_path_->name().c_str());
  }

  Status Start() {
    if (options_.address) GNEISS_RETURN_IF_ERROR(OpenTcp(*options_.address));
    const bool demands_login = options_.security != nullptr && options_.security->demands_login();
    if (!demands_login && AreReachable(tcp_)) {
      LOG(WARNING) << "HTTP port is reachable from other machines without authentication http="
                   << HostAndPort(options_.address->host, port());
    }
    for (const auto& acceptor : tcp_) {
      Supervise(tasks_, loop_.executor(), "http listener", Accept(this, *acceptor));
    }
    loop_.Start();
    return {};
  }

  void OpenControlSocket(const std::filesystem::path& directory) {
    if (Status opened = OpenSocket(directory); !opened) {
      LOG(WARNING) << "cannot open the control socket directory=" << directory.string()
                   << " error=" << opened.error().detail;
      unix_.close();
      socket_path_.reset();
      return;
    }
    Supervise(tasks_, loop_.executor(), "control", Accept(this, unix_));
  }

  std::uint16_t port() const {
    return tcp_.empty() ? std::uint16_t{0} : tcp_.front()->local_endpoint().port();
  }

 private:
  Status OpenTcp(const HttpServerOptions::Address& address) {
    const auto refuse = [&address](const Error& error) {
      return Fail(
          Errc::kInvalidArgument,
          "cannot serve HTTP on " + HostAndPort(address.host, address.port) + ": " + error.detail);
    };
    auto endpoints = EndpointsOf(loop_.context(), address.host, address.port);
    if (!endpoints) return refuse(endpoints.error());
    auto bound = ListenOn(loop_.context(), std::move(*endpoints),
                          {.backlog = options_.capacity.connections_max});
    if (!bound) return refuse(bound.error());
    tcp_ = std::move(*bound);
    return {};
  }

  Status OpenSocket(const std::filesystem::path& directory) {
    GNEISS_ASSIGN_OR_RETURN(socket_path_, LocalSocketPath::Open(directory));
    return OpenUnix(unix_, socket_path_->name());
  }

  template <class Acceptor>
  static asio::awaitable<void> Accept(Impl* self, Acceptor& acceptor) {
    while (acceptor.is_open()) {
      try {
        if (co_await AcceptOne(self, acceptor)) continue;
      } catch (const std::exception& error) {  // no memory: there may be some again
        LOG_EVERY_T(WARNING, 10) << "failed to accept an HTTP connection error=" << error.what();
      }
      asio::steady_timer pause(self->loop_.context(), limits::kAcceptRetryInterval);
      co_await pause.async_wait(kAsTuple);
    }
  }

  // False: the next one may fail as well.
  template <class Acceptor>
  static asio::awaitable<bool> AcceptOne(Impl* self, Acceptor& acceptor) {
    using Protocol = typename Acceptor::protocol_type;
    auto [error, socket] = co_await acceptor.async_accept(kAsTuple);
    if (error) co_return error == asio::error::operation_aborted;
    if (self->slots_.AdmitConnection()) {
      Supervise(self->tasks_, self->loop_.executor(), "http connection",
                Welcome(self, beast::basic_stream<Protocol>(std::move(socket))));
    }  // else it is closed here
    co_return true;
  }

  // One connection, to its end.
  static asio::awaitable<void> Welcome(Impl* self, beast::basic_stream<Local> stream) {
    const HttpSlots::Slot slot = self->slots_.ForConnection();
    HttpStreamOver bytes(stream);
    const HttpPeer peer{.is_control_socket = true};
    co_await self->dispatcher_.Serve(bytes, peer);
  }

  static asio::awaitable<void> Welcome(Impl* self, beast::basic_stream<tcp> stream) {
    const HttpSlots::Slot slot = self->slots_.ForConnection();
    error_code ignored;
    stream.socket().set_option(tcp::no_delay(true), ignored);  // TLS writes a response in parts
    HttpSecurity* const security = self->options_.security;
    const std::shared_ptr<const TlsContext> tls = security == nullptr ? nullptr : security->tls();
    if (tls == nullptr) {
      HttpStreamOver bytes(stream);
      co_await self->dispatcher_.Serve(bytes, HttpPeerOf(stream));
    } else {
      co_await ServeTls(self, std::move(stream), tls);
    }
  }

  static asio::awaitable<void> ServeTls(Impl* self, beast::basic_stream<tcp> stream,
                                        std::shared_ptr<const TlsContext> tls) {
    HttpPeer peer = HttpPeerOf(stream);
    ::SSL_CTX_up_ref(tls->ssl());  // the context gives it back
    asio::ssl::context context(tls->ssl());
    TlsSocket encrypted(std::move(stream), context);
    HttpStreamOver bytes(encrypted);
    std::optional<HttpSlots::Wait> handshake(std::in_place, self->slots_, bytes);
    const auto [error] = co_await encrypted.async_handshake(TlsSocket::server, kAsTuple);
    handshake.reset();
    if (error.category() == asio::error::get_ssl_category()) {
      LogFailedAuthentication({self->options_.security->listener_name(), peer.host, "SSL", ""},
                              error.message());
    }
    if (error) co_return;
    peer.certificate_user = UserOf(encrypted, *tls);
    ClientCertificate certificate(encrypted.native_handle(), tls);
    HttpDispatcher::IsRevoked is_revoked = [self, &certificate] {
      return !certificate.Recheck(self->options_.security->tls(), Clock::System().WallMs());
    };
    co_await self->dispatcher_.Serve(bytes, std::move(peer), std::move(is_revoked));
  }

  const HttpServerOptions options_;
  LiveTasks tasks_;
  HttpSlots slots_{options_.capacity};  // outlives the loop, whose coroutines hold slots
  EventLoop loop_{"http"};
  ListeningSockets tcp_;
  Local::acceptor unix_{loop_.context()};
  std::unique_ptr<LocalSocketPath> socket_path_;
  HttpDispatcher dispatcher_{options_, slots_};
};

HttpServer::HttpServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
HttpServer::~HttpServer() = default;

Result<std::unique_ptr<HttpServer>> HttpServer::Start(HttpServerOptions options) {
  auto impl = std::make_unique<Impl>(std::move(options));
  GNEISS_RETURN_IF_ERROR(impl->Start());
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(impl)));
}

void HttpServer::OpenControlSocket(const std::filesystem::path& directory) {
  impl_->OpenControlSocket(directory);
}

std::uint16_t HttpServer::port() const { return impl_->port(); }

}  // namespace gneiss::server
