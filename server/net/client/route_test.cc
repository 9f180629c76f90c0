// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/route.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>

#include "server/net/client/blocking_client.h"

namespace gneiss::server {
namespace {

using namespace std::string_literals;

// What is sent to a tunnel that gives these replies, followed by the broker's "K"; or the error.
std::string Tunneled(const Tunnel& tunnel, const std::string& host, const std::string& replies) {
  boost::asio::io_context context;
  boost::asio::ip::tcp::acceptor server(context, {boost::asio::ip::address_v4::loopback(), 0});
  auto client =
      BlockingClient::Connect("127.0.0.1", server.local_endpoint().port(), std::chrono::minutes(1))
          .value();
  auto socket = server.accept();
  socket.send(boost::asio::buffer(replies + "K"));
  socket.shutdown(boost::asio::socket_base::shutdown_send);
  if (const Status opened = OpenTunnel(client, tunnel, {host, 258}); !opened)
    return opened.error().detail;
  std::byte next{};
  EXPECT_TRUE(client.ReceiveExactly({&next, 1}) && next == std::byte{'K'});
  ::shutdown(client.fd(), SHUT_WR);
  std::string sent;
  boost::system::error_code end;
  boost::asio::read(socket, boost::asio::dynamic_buffer(sent), end);
  return sent;
}

TEST(TunnelTest, Socks5ReadsExactlyItsReplyOfAnyAddressType) {
  for (const std::string& bound : {"\1ipv4"s, "\3\2me"s, "\4" + std::string(16, '6')})
    EXPECT_EQ(Tunneled({}, "k", "\5\0\5\0\0"s + bound + "pp"), "\5\1\0\5\1\0\3\1k\1\2"s);
  EXPECT_EQ(Tunneled({.username = "u", .password = "pw"}, "1.2.3.4", "\5\2\1\0\5\0\0\1ipv4pp"s),
            "\5\2\0\2\1\1u\2pw\5\1\0\1\1\2\3\4\1\2"s);
}

TEST(TunnelTest, ConnectReadsExactlyTheHead) {
  EXPECT_EQ(
      Tunneled({Tunnel::Kind::kHttpConnect}, "::1", "HTTP/1.0 200 OK\r\nContent-Length: 9\r\n\r\n"),
      "CONNECT [::1]:258 HTTP/1.1\r\nHost: [::1]:258\r\n\r\n");
}

TEST(TunnelTest, AFailureSaysWhy) {
  using ::testing::HasSubstr;
  const Tunnel http{Tunnel::Kind::kHttpConnect};
  EXPECT_THAT(Tunneled({}, "k", "HTTP/1.1 400"), HasSubstr("no SOCKS5"));
  EXPECT_THAT(Tunneled({}, "k", "\5\xff"), HasSubstr("upstream.tunnel.username"));
  EXPECT_THAT(Tunneled({.username = "u"}, "k", "\5\2\1\1"), HasSubstr("upstream.tunnel.password"));
  EXPECT_THAT(Tunneled({}, "k", "\5\0\5\5\0\1"s), HasSubstr("refused"));
  EXPECT_THAT(Tunneled({}, "k", "\5\0\5\xff\0\1"s), HasSubstr("general"));
  EXPECT_THAT(Tunneled({}, "k", "\5\0\5"s), HasSubstr("closed"));
  EXPECT_THAT(Tunneled(http, "k", "HTTP/1.1 403 No\r\n\r\n"), HasSubstr("403"));
  EXPECT_THAT(Tunneled(http, "k", "HTTP/1.1 " + std::string(17'000, '2')), HasSubstr("too long"));
  EXPECT_THAT(Tunneled(http, "k\r\nX: y", ""), HasSubstr("invalid"));
}

}  // namespace
}  // namespace gneiss::server
