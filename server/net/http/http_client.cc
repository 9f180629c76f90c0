// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/http_client.h"

#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <sstream>
#include <string_view>
#include <utility>

#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/host_name_verification.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "server/base/system_cas.h"
#include "server/base/text.h"
#include "server/base/version.h"
#include "server/net/http/beast.h"
#include "server/net/http/http_stream.h"
#include "server/net/http/http_url.h"

namespace gneiss::server {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
using asio::ip::tcp;
using boost::system::error_code;

constexpr auto kNoThrow = asio::as_tuple(asio::use_awaitable);
constexpr std::uint64_t kBodyBytesMax = 1 << 20;
constexpr std::uint32_t kHeaderBytesMax = 64 << 10;
constexpr int kRedirectsMax = 5;

using Fetched = http::response<http::string_body>;

std::unexpected<Error> NoAnswer(const std::string& why) {
  return Fail(Errc::kNotFound, "HTTP request failed: " + why);
}

asio::awaitable<Result<Fetched>> Ask(HttpStream& stream, const HttpUrl& url,
                                     const HttpFetch& fetch) {
  http::request<http::string_body> request(http::verb::get, url.target, 11);
  request.set(http::field::host, url.authority);
  request.set(http::field::accept, "application/json");
  request.set(http::field::user_agent, std::string("gneiss/") + kVersion);
  request.set(http::field::connection, "close");
  if (!fetch.form.empty()) {
    request.method(http::verb::post);
    request.set(http::field::authorization, fetch.authorization);
    request.set(http::field::content_type, "application/x-www-form-urlencoded");
    request.body() = fetch.form;
    request.prepare_payload();
  }
  std::ostringstream text;
  text << request;
  const std::string sent = std::move(text).str();
  const error_code write_error = co_await stream.Write({asio::buffer(sent), {}, {}});
  if (write_error) co_return NoAnswer(write_error.message());
  beast::flat_buffer buffer;
  http::response_parser<http::string_body> parser;
  parser.body_limit(kBodyBytesMax);
  parser.header_limit(kHeaderBytesMax);
  const error_code read_error = co_await ReadMessage(stream, buffer, parser);
  if (read_error) co_return NoAnswer(read_error.message());
  co_return parser.release();
}

void Trust(asio::ssl::context& context, const std::vector<std::string>& certificates) {
  error_code ignored;
  if (certificates.empty()) {
    context.set_default_verify_paths(ignored);
    const std::string more = CaFileBeyond(::X509_get_default_cert_file());
    if (!more.empty()) context.load_verify_file(more, ignored);
  }
  X509_STORE* const store = ::SSL_CTX_get_cert_store(context.native_handle());
  ::X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);  // as in Java, any entry is an anchor
  for (const std::string& der : certificates) {
    const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
    X509* const certificate = ::d2i_X509(nullptr, &bytes, static_cast<long>(der.size()));
    if (certificate != nullptr) ::X509_STORE_add_cert(store, certificate);
    ::X509_free(certificate);
  }
  context.set_verify_mode(asio::ssl::verify_peer);
}

asio::ssl::context TlsContextFor(const HttpFetch& fetch) {
  if (fetch.tls != nullptr) {
    ::SSL_CTX_up_ref(fetch.tls.get());  // Asio takes ownership
    return asio::ssl::context(fetch.tls.get());
  }
  asio::ssl::context context(asio::ssl::context::tls_client);
  Trust(context, fetch.trusted);
  return context;
}

std::unexpected<Error> RejectedForm(const Fetched& response) {
  const bool is_retriable = response.result_int() / 100 == 5 ||
                            response.result() == http::status::request_timeout ||
                            response.result() == http::status::too_many_requests;
  return Fail(
      is_retriable ? Errc::kNotFound : Errc::kInvalidArgument,
      "HTTP status " + std::to_string(response.result_int()) + " " + Quotable(response.body()));
}

asio::awaitable<Result<Fetched>> Fetch(const HttpUrl& url, const HttpFetch& fetch) {
  const auto executor = co_await asio::this_coro::executor;
  tcp::resolver resolver(executor);
  const auto [unknown, addresses] = co_await resolver.async_resolve(url.host, url.port, kNoThrow);
  if (unknown) co_return NoAnswer(unknown.message());
  beast::tcp_stream stream(executor);
  stream.expires_after(fetch.timeout);  // for all of it
  const auto [refused, endpoint] = co_await stream.async_connect(addresses, kNoThrow);
  if (refused) co_return NoAnswer(refused.message());
  if (!url.uses_tls) {
    HttpStreamOver plain(stream);
    co_return co_await Ask(plain, url, fetch);
  }
  asio::ssl::context context = TlsContextFor(fetch);
  asio::ssl::stream<beast::tcp_stream> encrypted(std::move(stream), context);
  encrypted.set_verify_callback(asio::ssl::host_name_verification(url.host));
  ::SSL_set_tlsext_host_name(encrypted.native_handle(), url.host.c_str());
  const auto [distrusted] =
      co_await encrypted.async_handshake(asio::ssl::stream_base::client, kNoThrow);
  if (distrusted) co_return NoAnswer(distrusted.message());
  HttpStreamOver bytes(encrypted);
  co_return co_await Ask(bytes, url, fetch);
}

asio::awaitable<Result<std::string>> FollowRedirects(HttpUrl url, const HttpFetch& fetch) {
  for (int redirects = 0; redirects <= kRedirectsMax; ++redirects) {
    GNEISS_CO_ASSIGN_OR_RETURN(Fetched response, co_await Fetch(url, fetch));
    if (response.result() == http::status::ok) co_return std::move(response.body());
    if (!fetch.form.empty()) {
      if (response.result() == http::status::created) co_return std::move(response.body());
      co_return RejectedForm(response);
    }
    const std::string location{std::string_view(response[http::field::location])};
    if (response.result_int() / 100 != 3 || location.empty()) {
      co_return NoAnswer("HTTP status " + std::to_string(response.result_int()));
    }
    std::optional<HttpUrl> next = ResolveHttpUrl(url, location);
    if (!next) co_return NoAnswer("redirect to an invalid HTTP URL");
    if (url.uses_tls && !next->uses_tls) {
      co_return NoAnswer("refused a redirect from https to http");
    }
    url = std::move(*next);
  }
  co_return NoAnswer("too many redirects");
}

}  // namespace

Result<std::string> FetchBody(const HttpFetch& fetch) {
  const std::optional<HttpUrl> url = ParseHttpUrl(fetch.url);
  if (!url) return Fail(Errc::kInvalidArgument, "not a valid HTTP URL");
  asio::io_context context(1);
  Result<std::string> body = NoAnswer("timed out");
  asio::co_spawn(context, FollowRedirects(*url, fetch),
                 [&body](const std::exception_ptr& error, Result<std::string> result) {
                   if (error == nullptr) body = std::move(result);
                 });
  // A name may take longer to look up than anything else.
  context.run_for(fetch.timeout + std::chrono::seconds(1));
  return body;
}

}  // namespace gneiss::server
