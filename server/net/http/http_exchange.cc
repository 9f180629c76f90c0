// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/http_exchange.h"

#include <algorithm>
#include <limits>
#include <sstream>

#include <boost/asio/steady_timer.hpp>

#include "protocol/base/text.h"
#include "protocol/base/utf8.h"
#include "server/base/limits.h"

namespace gneiss::server {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
using boost::system::error_code;

HttpExchange::ReadResult ToReadResult(const error_code& error) {
  using ReadResult = HttpExchange::ReadResult;
  if (!error) return ReadResult::kOk;
  if (error == http::error::body_limit) return ReadResult::kTooLarge;
  if (error == http::error::bad_alloc) return ReadResult::kOverloaded;
  const error_code end = http::error::end_of_stream;
  const bool is_parse_error = error != end && error.category() == end.category();
  return is_parse_error ? ReadResult::kMalformed : ReadResult::kDisconnected;
}

// A proxy on this machine may forward anybody's request.
bool HasProxyHeader(const HttpHeaders& headers) {
  return std::ranges::any_of(headers, [](const auto& header) {
    const std::string& name = header.first;
    return name.contains("forwarded") || name == "via" || name.ends_with("-ip");
  });
}

// Text may quote a path of any bytes.
std::string BodyToSend(const HttpResponse& response) {
  if (response.next_chunk) return "";
  const std::string& type = response.content_type;
  const bool is_text = type.starts_with("text/") || type.contains("json");
  return is_text ? ReplaceInvalidUtf8(response.body) : response.body;
}

}  // namespace

HttpExchange::HttpExchange(HttpStream& stream, beast::flat_buffer& buffer, HttpSlots& slots)
    : stream_(stream), buffer_(buffer), slots_(slots) {
  parser_.header_limit(limits::kHttpHeaderBytesMax);
  parser_.body_limit(std::numeric_limits<std::uint64_t>::max());  // until the route is known
}

asio::awaitable<HttpExchange::ReadResult> HttpExchange::ReadHeader() {
  const HttpSlots::Wait wait(slots_, stream_);
  co_return ToReadResult(co_await ReadMessageHeader(stream_, buffer_, parser_));
}

std::optional<HttpRequest> HttpExchange::ToRequest(HttpPeer peer,
                                                   RepeatedParameters repeated) const {
  const auto& message = parser_.get();
  // RFC 9112, 3.2. A missing Host is tolerated, because hand-written health checks omit it.
  const std::string_view host = message[http::field::host];
  if (message.count(http::field::host) > 1) return std::nullopt;
  if (!peer.is_control_socket && host.find_first_of(" \t@/") != std::string_view::npos)
    return std::nullopt;
  const std::string_view text = message.target();
  const std::optional<HttpUrl> absolute = text.starts_with('/') ? std::nullopt : ParseHttpUrl(text);
  std::optional<HttpTarget> target = ParseHttpTarget(absolute ? absolute->target : text, repeated);
  if (!target) return std::nullopt;
  HttpHeaders headers;
  if (absolute) headers["host"] = absolute->authority;
  for (const auto& field : message) {
    headers.try_emplace(LowerCase(std::string_view(field.name_string())),
                        std::string_view(field.value()));
  }
  if (!peer.is_control_socket) {
    peer.is_local = peer.is_local && !HasProxyHeader(headers);
    peer.authorization = std::string_view(message[http::field::authorization]);
  }
  return HttpRequest{.method = is_head() ? "GET" : std::string(message.method_string()),
                     .target = std::move(*target),
                     .headers = std::move(headers),
                     .peer = std::move(peer)};
}

bool HttpExchange::expects_continue() const {
  return IsHttp11() && beast::iequals(parser_.get()[http::field::expect], "100-continue");
}

asio::awaitable<HttpExchange::ReadResult> HttpExchange::ReadBody(std::size_t bytes_max) {
  if (parser_.is_done()) co_return ReadResult::kOk;
  const std::size_t limit = bytes_max == 0 ? limits::kHttpBodyBytesMax : bytes_max;
  if (parser_.content_length().value_or(0) > limit) co_return ReadResult::kTooLarge;
  parser_.body_limit(limit);  // for a chunked body
  if (bytes_max != 0) parser_.get().body().budget = &slots_;
  if (expects_continue() && !co_await Write("HTTP/1.1 100 Continue\r\n\r\n")) {
    co_return ReadResult::kDisconnected;
  }
  const HttpSlots::Wait wait(slots_, stream_);
  co_return ToReadResult(co_await ReadMessage(stream_, buffer_, parser_));
}

std::string HttpExchange::HeaderOf(const HttpResponse& response, std::size_t body_size) const {
  std::string text = IsHttp11() ? "HTTP/1.1 " : "HTTP/1.0 ";
  text.append(std::to_string(response.status)).append(" ");
  text.append(std::string_view(http::obsolete_reason(static_cast<http::status>(response.status))));
  const auto add = [&text](std::string_view name, std::string_view value) {
    text.append("\r\n").append(name).append(": ").append(value);
  };
  add("Content-Type", response.content_type);
  for (const auto& [name, value] : response.headers) add(name, value);
  if (keeps_alive_ != IsHttp11()) add("Connection", keeps_alive_ ? "keep-alive" : "close");
  if (!response.next_chunk) {
    add("Content-Length", std::to_string(body_size));
  } else if (IsHttp11()) {
    add("Transfer-Encoding", "chunked");
  }
  text.append("\r\n\r\n");
  return text;
}

asio::awaitable<bool> HttpExchange::WriteResponse(const HttpResponse& response) {
  const bool ends_by_closing = response.next_chunk && !IsHttp11();
  keeps_alive_ = parser_.is_done() && parser_.get().keep_alive() && !ends_by_closing;
  std::string body = BodyToSend(response);
  const std::string header = HeaderOf(response, body.size());
  if (is_head()) body.clear();
  co_return co_await Write(header, body);
}

asio::awaitable<bool> HttpExchange::WriteChunk(std::string_view bytes) {
  if (!IsHttp11()) co_return co_await Write(bytes);
  std::ostringstream size;
  size << std::hex << bytes.size() << "\r\n";
  const std::string size_line = std::move(size).str();
  co_return co_await Write(size_line, bytes, "\r\n");
}

asio::awaitable<bool> HttpExchange::PauseStream() {
  const HttpSlots::Wait wait(slots_, stream_);
  asio::steady_timer pause(co_await asio::this_coro::executor, limits::kHttpStreamPollInterval);
  co_await pause.async_wait(asio::as_tuple(asio::use_awaitable));
  co_return !stream_.is_cancelled() && !stream_.PeerHasClosed();
}

asio::awaitable<bool> HttpExchange::Write(std::string_view first, std::string_view second,
                                          std::string_view third) {
  const HttpSlots::Wait wait(slots_, stream_);
  const HttpStream::Parts parts{asio::buffer(first), asio::buffer(second), asio::buffer(third)};
  const error_code error = co_await stream_.Write(parts);
  co_return !error && !stream_.is_cancelled();
}

asio::awaitable<bool> HttpExchange::Finish() {
  if (keeps_alive_) co_return true;
  stream_.ShutdownSend();
  if (!parser_.is_header_done() || parser_.is_done()) co_return false;
  // Closing with unread data resets the connection, and a client that is still sending its body
  // would not see the response.
  const HttpSlots::Wait wait(slots_, stream_);
  buffer_.clear();
  const asio::mutable_buffer scratch = buffer_.prepare(limits::kHttpHeaderBytesMax);
  for (std::size_t total = 0; total < limits::kHttpLingerBytesMax;) {
    const auto [error, size] = co_await stream_.ReadSome(scratch);
    if (error) break;
    total += size;
  }
  co_return false;
}

}  // namespace gneiss::server
