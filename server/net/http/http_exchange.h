// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <boost/asio/awaitable.hpp>

#include "server/net/http/beast.h"
#include "server/net/http/http_message.h"
#include "server/net/http/http_slots.h"
#include "server/net/http/http_stream.h"

namespace gneiss::server {

// HttpExchange is one request and its response in the framing of HTTP/1.x. The header is read apart
// from the body, so that the server can authorize in between. Threads: the server's loop.
class HttpExchange {
 public:
  enum class ReadResult { kOk, kDisconnected, kMalformed, kTooLarge, kOverloaded };

  // `buffer` has what was read beyond the previous request. All three outlive the exchange.
  HttpExchange(HttpStream& stream, boost::beast::flat_buffer& buffer, HttpSlots& slots);
  ~HttpExchange() { slots_.ReleaseBodyBytes(parser_.get().body().reserved); }
  HttpExchange(const HttpExchange&) = delete;
  HttpExchange& operator=(const HttpExchange&) = delete;

  boost::asio::awaitable<ReadResult> ReadHeader();
  // `peer`: what the connection shows, to which the headers add. None: the target is malformed.
  std::optional<HttpRequest> ToRequest(HttpPeer peer, RepeatedParameters repeated) const;
  bool expects_continue() const;

  // Sends "100 Continue" if the client expects it. `bytes_max`: as HttpRoute::body_bytes_max.
  boost::asio::awaitable<ReadResult> ReadBody(std::size_t bytes_max);
  std::string TakeBody() { return std::move(parser_.get().body().bytes); }

  // Of a streamed response only the header; WriteChunk follows, unless is_head().
  // These three return false if the connection is lost.
  boost::asio::awaitable<bool> WriteResponse(const HttpResponse& response);
  boost::asio::awaitable<bool> WriteChunk(std::string_view bytes);  // empty: the final one
  boost::asio::awaitable<bool> PauseStream();
  bool is_head() const { return parser_.get().method() == boost::beast::http::verb::head; }

  // After a complete response. True: the connection can serve another request.
  boost::asio::awaitable<bool> Finish();

 private:
  // A body type of Beast's that can discard, and that reserves nothing for an announced length.
  struct Body {
    struct Value {
      HttpSlots* budget = nullptr;  // null: the body is discarded
      std::size_t reserved = 0;
      std::string bytes;
    };
    struct Reader {
      template <class Header>
      Reader(Header&, Value& into) : value(into) {}
      void init(const boost::optional<std::uint64_t>&, HttpStream::error_code& error) {
        error = {};
      }
      std::size_t put(boost::asio::const_buffer part, HttpStream::error_code& error) {
        error = {};
        if (value.budget == nullptr) return part.size();
        if (!value.budget->ReserveBodyBytes(part.size())) {
          error = boost::beast::http::error::bad_alloc;
          return 0;
        }
        value.reserved += part.size();
        value.bytes.append(static_cast<const char*>(part.data()), part.size());
        return part.size();
      }
      void finish(HttpStream::error_code& error) { error = {}; }

      Value& value;
    };
    using value_type = Value;
    using reader = Reader;
  };

  bool IsHttp11() const { return parser_.get().version() >= 11; }
  std::string HeaderOf(const HttpResponse& response, std::size_t body_size) const;
  boost::asio::awaitable<bool> Write(std::string_view first, std::string_view second = {},
                                     std::string_view third = {});

  HttpStream& stream_;
  boost::beast::flat_buffer& buffer_;
  HttpSlots& slots_;
  boost::beast::http::request_parser<Body> parser_;
  bool keeps_alive_ = false;
};

}  // namespace gneiss::server
