// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include "server/net/http/http_message.h"

namespace gneiss::server::testing {

// Sends `line`, such as "GET /topics", to the loopback port that `address` ends in. In both bodies
// single quotes stand for double ones. Returns status and body.
inline HttpResponse CallHttp(const std::string& address, const std::string& line,
                             std::string body = "", HttpHeaders headers = {}) {
  std::ranges::replace(body, '\'', '"');
  headers.try_emplace("Host", "localhost");
  headers["Connection"] = "close";
  headers["Content-Length"] = std::to_string(body.size());
  std::string request = line + " HTTP/1.1\r\n";
  for (const auto& [name, value] : headers) request += name + ": " + value + "\r\n";
  request += "\r\n" + body;

  boost::asio::io_context context;
  boost::asio::ip::tcp::socket socket(context);
  const auto port = static_cast<std::uint16_t>(std::stoi(address.substr(address.rfind(':') + 1)));
  socket.connect({boost::asio::ip::address_v4::loopback(), port});
  boost::asio::write(socket, boost::asio::buffer(request));
  std::string response;
  boost::system::error_code end_of_file;
  boost::asio::read(socket, boost::asio::dynamic_buffer(response), end_of_file);
  std::ranges::replace(response, '"', '\'');
  return {.status = std::stoi(response.substr(response.find(' '))),
          .body = response.substr(response.find("\r\n\r\n") + 4)};
}

}  // namespace gneiss::server::testing
