// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>

#include "server/net/http/beast.h"

namespace gneiss::server {

// HttpStream carries HTTP, whatever it is made of: what reads messages is compiled once for all
// kinds, which takes a compiler long enough. Threads: its loop.
class HttpStream {
 public:
  using error_code = boost::system::error_code;
  using Parts = std::array<boost::asio::const_buffer, 2>;

  virtual ~HttpStream() = default;
  virtual boost::asio::awaitable<std::pair<error_code, std::size_t>> ReadSome(
      boost::asio::mutable_buffer into) = 0;
  virtual boost::asio::awaitable<error_code> Write(Parts parts) = 0;  // all of them
};

// `stream` outlives it.
template <class Stream>
class HttpStreamOver final : public HttpStream {
 public:
  explicit HttpStreamOver(Stream& stream) : stream_(stream) {}

  boost::asio::awaitable<std::pair<error_code, std::size_t>> ReadSome(
      boost::asio::mutable_buffer into) override {
    const auto [error, size] =
        co_await stream_.async_read_some(into, boost::asio::as_tuple(boost::asio::use_awaitable));
    co_return std::pair(error, size);
  }
  boost::asio::awaitable<error_code> Write(Parts parts) override {
    const auto [error, size] = co_await boost::asio::async_write(
        stream_, parts, boost::asio::as_tuple(boost::asio::use_awaitable));
    co_return error;
  }

 private:
  Stream& stream_;
};

// Read a message to its end; what follows it stays in `buffer`. As Beast's async_read:
// end_of_stream where there is none.
boost::asio::awaitable<boost::system::error_code> ReadMessage(
    HttpStream& stream, boost::beast::flat_buffer& buffer,
    boost::beast::http::basic_parser<true>& request);
boost::asio::awaitable<boost::system::error_code> ReadMessage(
    HttpStream& stream, boost::beast::flat_buffer& buffer,
    boost::beast::http::basic_parser<false>& response);

}  // namespace gneiss::server
