// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/http_stream.h"

#include <boost/asio/error.hpp>
#include <boost/beast/core/read_size.hpp>

namespace gneiss::server {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
using boost::system::error_code;

constexpr std::size_t kReadAtOnceBytesMax = std::size_t{64} << 10;

enum class HttpExtent { kHeader, kMessage };

asio::awaitable<error_code> ReadWith(HttpStream& stream, beast::flat_buffer& buffer,
                                     http::basic_parser<true>& parser, HttpExtent extent) {
  parser.eager(extent == HttpExtent::kMessage);
  while (extent == HttpExtent::kMessage ? !parser.is_done() : !parser.is_header_done()) {
    error_code error = http::error::need_more;
    if (buffer.size() != 0) buffer.consume(parser.put(buffer.data(), error));
    if (!error) continue;
    if (error != http::error::need_more) co_return error;
    const std::size_t room = beast::read_size(buffer, kReadAtOnceBytesMax);
    if (room == 0) co_return http::error::buffer_overflow;
    const auto [failure, size] = co_await stream.ReadSome(buffer.prepare(room));
    buffer.commit(size);
    if (failure == asio::error::eof) {
      if (!parser.got_some()) co_return http::error::end_of_stream;
      error.clear();
      parser.put_eof(error);
      co_return error;
    }
    if (failure) co_return failure;
  }
  co_return error_code();
}

}  // namespace

asio::awaitable<error_code> ReadMessage(HttpStream& stream, beast::flat_buffer& buffer,
                                        http::basic_parser<true>& request) {
  return ReadWith(stream, buffer, request, HttpExtent::kMessage);
}

asio::awaitable<error_code> ReadMessageHeader(HttpStream& stream, beast::flat_buffer& buffer,
                                              http::basic_parser<true>& request) {
  return ReadWith(stream, buffer, request, HttpExtent::kHeader);
}

}  // namespace gneiss::server
