// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <utility>

#include <poll.h>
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
  using Parts = std::array<boost::asio::const_buffer, 3>;

  virtual ~HttpStream() = default;
  virtual boost::asio::awaitable<std::pair<error_code, std::size_t>> ReadSome(
      boost::asio::mutable_buffer into) = 0;
  virtual boost::asio::awaitable<error_code> Write(Parts parts) = 0;  // all of them
  virtual void ExpireAfter(std::chrono::seconds timeout) = 0;
  virtual void Cancel() = 0;  // the pending operation and all later reads
  virtual bool is_cancelled() const = 0;
  virtual bool PeerHasClosed() = 0;
  virtual void ShutdownSend() = 0;
};

// `stream` outlives it.
template <class Stream>
class HttpStreamOver final : public HttpStream {
 public:
  explicit HttpStreamOver(Stream& stream) : stream_(stream) {}

  boost::asio::awaitable<std::pair<error_code, std::size_t>> ReadSome(
      boost::asio::mutable_buffer into) override {
    if (is_cancelled_)
      co_return std::pair(error_code(boost::asio::error::operation_aborted), std::size_t{0});
    const auto [error, size] =
        co_await stream_.async_read_some(into, boost::asio::as_tuple(boost::asio::use_awaitable));
    co_return std::pair(error, size);
  }
  boost::asio::awaitable<error_code> Write(Parts parts) override {
    const auto [error, size] = co_await boost::asio::async_write(
        stream_, parts, boost::asio::as_tuple(boost::asio::use_awaitable));
    co_return error;
  }
  void ExpireAfter(std::chrono::seconds timeout) override { lowest().expires_after(timeout); }
  void Cancel() override {
    is_cancelled_ = true;
    lowest().cancel();
  }
  bool is_cancelled() const override { return is_cancelled_; }
  bool PeerHasClosed() override {
    pollfd closed{lowest().socket().native_handle(), POLLRDHUP, 0};
    return ::poll(&closed, 1, 0) > 0;
  }
  void ShutdownSend() override {
    error_code ignored;
    lowest().socket().shutdown(boost::asio::socket_base::shutdown_send, ignored);
  }

 private:
  boost::beast::lowest_layer_type<Stream>& lowest() {
    return boost::beast::get_lowest_layer(stream_);
  }

  Stream& stream_;
  bool is_cancelled_ = false;
};

// Read a message to its end; what follows it stays in `buffer`. As Beast's async_read:
// end_of_stream where there is none.
boost::asio::awaitable<boost::system::error_code> ReadMessage(
    HttpStream& stream, boost::beast::flat_buffer& buffer,
    boost::beast::http::basic_parser<true>& request);
// Only to the end of the header; ReadMessage reads the rest.
boost::asio::awaitable<boost::system::error_code> ReadMessageHeader(
    HttpStream& stream, boost::beast::flat_buffer& buffer,
    boost::beast::http::basic_parser<true>& request);

}  // namespace gneiss::server
