// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/http_server.h"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <exception>
#include <functional>
#include <map>
#include <optional>
#include <sstream>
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

#include "protocol/base/utf8.h"
#include "server/base/address_text.h"
#include "server/base/limits.h"
#include "server/base/loops/event_loop.h"
#include "server/base/loops/live_tasks.h"
#include "server/base/loops/storage_pool.h"
#include "server/base/text.h"
#include "server/net/http/beast.h"
#include "server/net/http/http_security.h"
#include "server/net/http/http_stream.h"
#include "server/net/http/local_socket.h"
#include "server/net/listening_sockets.h"
#include "server/security/authentication_log.h"
#include "server/security/distinguished_name.h"

namespace gneiss::server {
namespace {

namespace beast = boost::beast;
namespace http = beast::http;
using asio::ip::tcp;
using Local = asio::local::stream_protocol;
using boost::system::error_code;

constexpr auto kAsTuple = asio::as_tuple(asio::use_awaitable);

using Parser = http::request_parser<http::string_body>;
using HttpAnswer = http::response<http::string_body>;

// Says for whom it asks: a proxy on this machine does that for anybody.
bool IsForwarded(const Parser& parser) {
  return std::any_of(parser.get().begin(), parser.get().end(), [](const auto& header) {
    const std::string name = LowerCase(std::string_view(header.name_string()));
    return name.contains("forwarded") || name == "via" || name.ends_with("-ip");
  });
}

using TlsSocket = asio::ssl::stream<beast::basic_stream<tcp>>;

// A browser says which page a request comes from; a page of somebody else must not act here.
void DescribePeer(const beast::basic_stream<tcp>& stream, const Parser& parser,
                  HttpRequest& request) {
  error_code error;
  const tcp::endpoint peer = stream.socket().remote_endpoint(error);
  const asio::ip::address address = Unmapped(peer.address());
  const bool here = !error && address.is_loopback();
  request.is_from_page = parser.get().count(http::field::origin) != 0;
  const bool is_operator = here && !request.is_from_page && !IsForwarded(parser);
  request.trust = is_operator ? HttpTrust::kOperator : HttpTrust::kVisitor;
  request.host = address.to_string();
  request.authorization = std::string(std::string_view(parser.get()[http::field::authorization]));
}

void DescribePeer(const beast::basic_stream<Local>&, const Parser&, HttpRequest& request) {
  request.trust = HttpTrust::kOperator;
  request.is_from_control_socket = true;
}

// Whom the certificate is for that the peer has shown; "" if there is none.
std::string UserOf(TlsSocket& stream, const TlsContext& tls) {
  const X509* const certificate = ::SSL_get0_peer_certificate(stream.native_handle());
  if (certificate == nullptr) return "";
  return tls.UserOf(DistinguishedName(::X509_get_subject_name(certificate))).value_or("");
}

bool IsHead(const Parser& parser) { return parser.get().method() == http::verb::head; }

HttpAnswer MakeAnswer(HttpResponse response, unsigned version, bool keep_alive) {
  HttpAnswer answer(static_cast<http::status>(response.status), version);
  answer.set(http::field::content_type, response.content_type);
  if (!response.allow.empty()) answer.set(http::field::allow, response.allow);
  if (!response.login.empty()) answer.set(http::field::www_authenticate, response.login);
  answer.keep_alive(keep_alive);
  // All that is served is text, and it may quote a path of any bytes.
  answer.body() = ReplaceInvalidUtf8(response.body);
  answer.prepare_payload();
  return answer;
}

asio::awaitable<error_code> WriteAnswer(HttpStream& stream, const HttpAnswer& answer) {
  std::ostringstream head;
  head << answer.base();
  const std::string text = std::move(head).str();
  co_return co_await stream.Write({asio::buffer(text), asio::buffer(answer.body())});
}

class Counted {
 public:
  explicit Counted(int& count) : count_(count) { ++count_; }
  ~Counted() { --count_; }
  Counted(const Counted&) = delete;
  Counted& operator=(const Counted&) = delete;

 private:
  int& count_;
};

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
    pages_threads_.Join();  // before the loop, which its callers wait upon
    loop_.Stop();
    if (socket_path_ != nullptr) ::unlink(socket_path_->name().c_str());
  }

  Status Start() {
    if (options_.address) GNEISS_RETURN_IF_ERROR(OpenTcp(*options_.address));
    const bool demands_login = options_.security != nullptr && options_.security->demands_login();
    if (!demands_login && AreReachable(tcp_)) {
      LOG(WARNING) << "other machines can look at the metrics without a login http="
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
      LOG(WARNING) << "no control socket directory=" << directory.string()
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
    auto bound =
        ListenOn(loop_.context(), std::move(*endpoints), {.backlog = limits::kHttpConnectionsMax});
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
        LOG_EVERY_T(WARNING, 10) << "a connection for HTTP is lost: " << error.what();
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
    if (self->connections_ - self->authentications_ < limits::kHttpConnectionsMax ||
        self->CloseSlowest()) {
      Supervise(self->tasks_, self->loop_.executor(), "http connection",
                Welcome(self, beast::basic_stream<Protocol>(std::move(socket))));
    }  // else it is closed here
    co_return true;
  }

  // False: all of them are being answered.
  bool CloseSlowest() {
    if (waiting_.empty()) return false;
    waiting_.extract(waiting_.begin()).mapped()();
    return true;
  }

  // As long as it lives its connection waits for the peer, and may be closed.
  class Wait {
   public:
    template <class Protocol>
    Wait(Impl& impl, beast::basic_stream<Protocol>& stream) : impl_(impl), number_(++impl.waits_) {
      stream.expires_after(limits::kHttpTimeout);
      impl_.waiting_.emplace(number_, [&stream] { stream.cancel(); });
    }
    ~Wait() { impl_.waiting_.erase(number_); }
    Wait(const Wait&) = delete;
    Wait& operator=(const Wait&) = delete;

   private:
    Impl& impl_;
    const std::uint64_t number_;
  };

  // One connection, to its end.
  static asio::awaitable<void> Welcome(Impl* self, beast::basic_stream<Local> stream) {
    const Counted counted(self->connections_);
    co_await Serve(self, stream, "");
  }

  static asio::awaitable<void> Welcome(Impl* self, beast::basic_stream<tcp> stream) {
    const Counted counted(self->connections_);
    HttpSecurity* const security = self->options_.security;
    const std::shared_ptr<const TlsContext> tls = security == nullptr ? nullptr : security->tls();
    if (tls == nullptr) {
      co_await Serve(self, stream, "");
    } else {
      ::SSL_CTX_up_ref(tls->ssl());  // the context gives it back
      asio::ssl::context context(tls->ssl());
      TlsSocket encrypted(std::move(stream), context);
      std::optional<Wait> greeting(std::in_place, *self, encrypted.next_layer());
      const auto [error] = co_await encrypted.async_handshake(TlsSocket::server, kAsTuple);
      greeting.reset();
      if (error.category() == asio::error::get_ssl_category()) {
        error_code gone;
        const tcp::endpoint peer = encrypted.next_layer().socket().remote_endpoint(gone);
        LogFailedAuthentication({kHttpListener, Unmapped(peer.address()).to_string(), "SSL", ""},
                                error.message());
      }
      if (!error) co_await Serve(self, encrypted, UserOf(encrypted, *tls));
    }
  }

  // `user`: whom the peer's certificate is for.
  template <class Stream>
  static asio::awaitable<void> Serve(Impl* self, Stream& stream, std::string user) {
    auto& lowest = beast::get_lowest_layer(stream);
    HttpStreamOver bytes(stream);
    beast::flat_buffer buffer(limits::kHttpHeaderBytesMax + limits::kHttpBodyBytesMax);
    for (bool keep_alive = true; keep_alive;) {
      Parser parser;
      parser.header_limit(limits::kHttpHeaderBytesMax);
      parser.body_limit(limits::kHttpBodyBytesMax);
      std::optional<Wait> wait(std::in_place, *self, lowest);
      const error_code read_error = co_await ReadMessage(bytes, buffer, parser);
      wait.reset();
      const bool understood = !read_error;
      if (!understood &&
          read_error.category() != http::make_error_code(http::error::end_of_stream).category()) {
        break;  // the peer is gone, or too slow
      }
      if (read_error == http::error::end_of_stream) break;
      keep_alive = understood && parser.get().keep_alive();
      HttpResponse response{.status = 400, .body = "not an HTTP request\n"};
      if (understood) {
        lowest.expires_never();  // it is we who take the time now
        HttpRequest request{.method = {}, .path = {}, .query = {}, .user = user};
        DescribePeer(lowest, parser, request);
        response = co_await Respond(self, parser, std::move(request));
      }
      const unsigned version = understood ? parser.get().version() : 11;
      HttpAnswer answer = MakeAnswer(std::move(response), version, keep_alive);
      if (understood && IsHead(parser)) answer.body().clear();
      wait.emplace(*self, lowest);
      const error_code write_error = co_await WriteAnswer(bytes, answer);
      wait.reset();
      if (write_error) break;
    }
    error_code ignored;
    lowest.socket().shutdown(asio::socket_base::shutdown_send, ignored);
  }

  static asio::awaitable<HttpResponse> Respond(Impl* self, const Parser& parser,
                                               HttpRequest request) {
    request.method = IsHead(parser) ? "GET" : std::string(parser.get().method_string());
    if (!ParseHttpTarget(std::string_view(parser.get().target()), request)) {
      co_return HttpResponse{.status = 400, .body = "the path or the query is not well formed\n"};
    }
    if (self->options_.at_once) {
      if (std::optional<HttpResponse> response = self->options_.at_once(request)) {
        co_return std::move(*response);
      }
    }
    std::optional<Counted> authenticating;
    if (!request.authorization.empty()) {
      if (self->authentications_ >= limits::kHttpAuthenticationsMax) {
        co_return HttpResponse{.status = 503, .body = "too many authentications at once\n"};
      }
      authenticating.emplace(self->authentications_);
    }
    auto work = [self, &request] {
      const bool is_by_tcp = !request.host.empty();
      if (is_by_tcp && self->options_.security != nullptr) {
        self->options_.security->Identify(request);
      }
      return self->options_.pages(request);
    };
    HttpResponse response = co_await self->pages_threads_.Run(std::move(work));
    if (request.failed_authentication) {  // who guesses is slowed down
      asio::steady_timer pause(self->loop_.context(), self->options_.failed_login_delay);
      co_await pause.async_wait(kAsTuple);
    }
    co_return response;
  }

  const HttpServerOptions options_;
  LiveTasks tasks_;
  // Loop only, until it is gone: how many connections there are, and which of them wait for their
  // peer, to ask or to take an answer, by when they began to. The functions close them.
  int connections_ = 0;
  std::map<std::uint64_t, std::function<void()>> waiting_;
  std::uint64_t waits_ = 0;
  int authentications_ = 0;  // of connections_, those whose request has credentials
  EventLoop loop_{"http"};
  ListeningSockets tcp_;
  Local::acceptor unix_{loop_.context()};
  std::unique_ptr<LocalSocketPath> socket_path_;
  StoragePool pages_threads_{limits::kHttpThreads};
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
