// SPDX-License-Identifier: Apache-2.0
#include "server/net/proxy_protocol.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/config/proxy_protocol_keys.h"

namespace gneiss::server {
namespace {

using namespace std::string_literals;

std::string BinaryProxyHeader(const std::string& command, const std::string& body) {
  return "\r\n\r\n\0\r\nQUIT\n"s + command + '\0' + static_cast<char>(body.size()) + body;
}

TEST(ProxyProtocolTest, AHeaderIsTakenOnlyWhenItIsWhole) {
  const std::pair<std::string, std::string> headers[] = {
      {"PROXY TCP4 1.2.3.4 5.6.7.8 258 9092\r\n", "1.2.3.4:258"},
      {"PROXY TCP6 ::2 ::1 258 9092\r\n", "[::2]:258"},
      {"PROXY UNKNOWN any\r\n", "0.0.0.0:0"},
      {BinaryProxyHeader("\x21\x11", "\1\2\3\4\5\6\7\7\1\2\3\4extensions"), "1.2.3.4:258"},
      {BinaryProxyHeader("!!", std::string(15, '\0') + std::string(17, '\2') + "\1\2\3\4"),
       "[::2]:258"},
      {BinaryProxyHeader("\x20\x11", "ignored"), "0.0.0.0:0"}};
  for (const auto& [bytes, source] : headers) {
    for (std::size_t size = 0; size < bytes.size(); ++size)
      EXPECT_EQ(ParseProxyHeader(bytes.substr(0, size)).error().code, Errc::kWouldBlock);
    const ProxyHeader header = ParseProxyHeader(bytes + "request").value();
    EXPECT_EQ(header.bytes, bytes.size());
    EXPECT_EQ(::testing::PrintToString(header.source.value_or(boost::asio::ip::tcp::endpoint())),
              source);
    for (std::size_t i = 0; i < 256 * bytes.size(); ++i) {
      std::string changed = bytes;
      changed[i / 256] = static_cast<char>(i);
      EXPECT_LE(ParseProxyHeader(changed).value_or(header).bytes, bytes.size());
    }
  }
}

TEST(ProxyProtocolTest, AnythingElseIsRefused) {
  for (const std::string& bytes :
       {"\0"s, "PROXY \r\n"s, "PROXY TCP4 ::1 ::1 1 1\r\n"s,
        "PROXY TCP4 1.1.1.1 1.1.1.1 65536 1\r\n"s, "PROXY " + std::string(101, 'x'),
        BinaryProxyHeader("\x21\x11", "short"), BinaryProxyHeader("\x31\x11", ""),
        BinaryProxyHeader("\x21\x11\xff", "")}) {
    const auto header = ParseProxyHeader(bytes);
    EXPECT_TRUE(!header && header.error().code == Errc::kMalformed) << bytes;
  }
}

TEST(ProxyProtocolTest, ItNeedsBothAListenerAndAddresses) {
  const auto read = [](const char* listeners, const char* addresses) {
    BrokerConfig config;
    config.listeners = {{.name = "A", .host = ""}, {.name = "B", .host = ""}};
    config.static_values = {{kProxyProtocolListenersKey, listeners},
                            {kProxyProtocolTrustedKey, addresses}};
    return ReadTrustedProxies(config, "A");
  };
  EXPECT_EQ(read("a", "::1, 10.0.0.0/8").value().size(), 2U);
  EXPECT_TRUE(read("B", "::1").value().empty());
  EXPECT_FALSE(read("A", "") || read("", "::1") || read("C", "::1") || read("A", "balancer"));
}

}  // namespace
}  // namespace gneiss::server
