// SPDX-License-Identifier: Apache-2.0

#include <chrono>
#include <future>
#include <string>

#include <gtest/gtest.h>
#include <openssl/ssl.h>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "server/net/client/blocking_client.h"
#include "server/net/client/interrupter.h"
#include "server/net/client/secure_client.h"

namespace gneiss::server {
namespace {

// The error of `call` when the server sends `prefix`, then one byte at a time for some seconds.
template <class Call>
Errc ErrorBesideATrickle(const std::string& prefix, const Call& call,
                         const RemoteOptions* remote = nullptr) {
  using std::chrono::milliseconds;
  boost::asio::io_context context;
  boost::asio::ip::tcp::acceptor server(context, {boost::asio::ip::address_v4::loopback(), 0});
  auto client = BlockingClient::Connect("127.0.0.1", server.local_endpoint().port(),
                                        milliseconds(60'000), remote)
                    .value();
  client.set_timeout(milliseconds(remote != nullptr ? 2000 : 200));
  auto socket = server.accept();
  socket.send(boost::asio::buffer(prefix));
  auto running = std::async(std::launch::async, [&] { return call(client); });
  for (int i = 0; i < 900 && running.wait_for(milliseconds(10)) != std::future_status::ready; ++i) {
    socket.send(boost::asio::buffer("x", 1));
  }
  socket.shutdown(boost::asio::socket_base::shutdown_send);
  const auto result = running.get();
  return result ? Errc::kInternal : result.error().code;
}

TEST(BlockingClientTest, ATricklingResponseTimesOut) {
  const auto receive = [](BlockingClient& client) { return client.ReceiveFrame(); };
  EXPECT_EQ(ErrorBesideATrickle(std::string("\0\0\x10\0", 4), receive), Errc::kTimedOut);
}

TEST(BlockingClientTest, ARemoteResponseMayTrickleButIsLimitedInSize) {
  Interrupter interrupter;
  ByteCounts bytes;
  const RemoteOptions remote{interrupter, bytes};
  const auto receive = [](BlockingClient& client) { return client.ReceiveFrame(); };
  ErrorBesideATrickle(std::string("\0\0\1\0", 4), receive, &remote);  // longer than the timeout
  EXPECT_EQ(bytes.received, 4u + 256u);
  EXPECT_EQ(ErrorBesideATrickle("HTTP", receive, &remote), Errc::kMalformed);
}

TEST(BlockingClientTest, ATricklingTlsHandshakeTimesOut) {
  const auto begin = [](BlockingClient& client) {
    return BeginTls(client, {SSL_CTX_new(TLS_client_method()), &SSL_CTX_free}, "127.0.0.1",
                    HostCheck::kNo);
  };
  EXPECT_EQ(ErrorBesideATrickle("\x16\x03\x03\x10\x01", begin), Errc::kTimedOut);
}

}  // namespace

}  // namespace gneiss::server
