// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/route.h"

#include <arpa/inet.h>
#include <array>
#include <chrono>
#include <span>

#include "protocol/base/base64.h"
#include "protocol/base/clock.h"
#include "server/base/text.h"
#include "server/net/client/blocking_client.h"

namespace gneiss::server {
namespace {

// One deadline for all steps.
class TunnelExchange {
 public:
  explicit TunnelExchange(BlockingClient& client)
      : client_(client), deadline_(Clock::System().Now() + client.timeout()) {}

  Result<std::string> Read(std::size_t bytes) {
    std::string reply(bytes, '\0');
    for (char& byte : reply) {
      const auto left = deadline_ - Clock::System().Now();
      if (left.count() <= 0) return Fail(Errc::kTimedOut, "timed out waiting for a response");
      client_.set_timeout(std::chrono::ceil<std::chrono::milliseconds>(left));
      GNEISS_RETURN_IF_ERROR(client_.ReceiveExactly(std::as_writable_bytes(std::span(&byte, 1))));
    }
    return reply;
  }
  Result<std::string> Call(const std::string& request, std::size_t reply_bytes) {
    GNEISS_RETURN_IF_ERROR(client_.SendRaw(AsBytes(request)));
    return Read(reply_bytes);
  }

 private:
  BlockingClient& client_;
  const TimePoint deadline_;
};

constexpr char kTunnelLoginRefused[] =
    "authentication failed; check upstream.tunnel.username and upstream.tunnel.password";
constexpr char kSocksVersion = 5, kSocksConnect = 1;
constexpr char kSocksNoAuthentication = 0, kSocksPassword = 2, kSocksPasswordVersion = 1;
constexpr char kSocksIpv4 = 1, kSocksName = 3, kSocksIpv6 = 4;

std::string WithLengthByte(const std::string& text) {
  return static_cast<char>(text.size()) + text;
}

std::string SocksAddress(const std::string& host) {
  std::string address(sizeof(in6_addr), '\0');
  if (::inet_pton(AF_INET6, host.c_str(), address.data()) == 1) return kSocksIpv6 + address;
  if (::inet_pton(AF_INET, host.c_str(), address.data()) == 1)
    return kSocksIpv4 + address.substr(0, sizeof(in_addr));
  return kSocksName + WithLengthByte(host);
}

// RFC 1929.
Status AuthenticateToSocks(TunnelExchange& exchange, const Tunnel& tunnel) {
  std::string methods{kSocksNoAuthentication};
  if (!tunnel.username.empty()) methods += kSocksPassword;
  GNEISS_ASSIGN_OR_RETURN(const std::string chosen,
                          exchange.Call(kSocksVersion + WithLengthByte(methods), 2));
  if (chosen[0] != kSocksVersion) return Fail(Errc::kNotFound, "it is no SOCKS5 server");
  if (!methods.contains(chosen[1])) return Fail(Errc::kNotFound, kTunnelLoginRefused);
  if (chosen[1] == kSocksNoAuthentication) return {};
  const std::string credentials = WithLengthByte(tunnel.username) + WithLengthByte(tunnel.password);
  GNEISS_ASSIGN_OR_RETURN(const std::string status,
                          exchange.Call(kSocksPasswordVersion + credentials, 2));
  return status[1] == 0 ? Status() : Fail(Errc::kNotFound, kTunnelLoginRefused);
}

// RFC 1928.
Status ConnectBySocks(TunnelExchange& exchange, const Tunnel& tunnel, const HostPort& target) {
  constexpr std::array kFailures{"general failure",     "not allowed by its rules",
                                 "network unreachable", "host unreachable",
                                 "connection refused",  "timed out"};
  GNEISS_RETURN_IF_ERROR(AuthenticateToSocks(exchange, tunnel));
  std::string port(sizeof target.port, '\0');
  StoreBigEndian(port.data(), target.port);
  const std::string command{kSocksVersion, kSocksConnect, 0};
  GNEISS_ASSIGN_OR_RETURN(const std::string reply,
                          exchange.Call(command + SocksAddress(target.host) + port, 4));
  if (const auto code = static_cast<std::uint8_t>(reply[1]); code != 0)
    return Fail(Errc::kNotFound, kFailures[code <= kFailures.size() ? code - 1 : 0]);
  std::size_t address_bytes = reply[3] == kSocksIpv6 ? sizeof(in6_addr) : sizeof(in_addr);
  if (reply[3] == kSocksName) {
    GNEISS_ASSIGN_OR_RETURN(const std::string length, exchange.Read(1));
    address_bytes = static_cast<std::uint8_t>(length[0]);
  }
  GNEISS_RETURN_IF_ERROR(exchange.Read(address_bytes + port.size()));
  return {};
}

// RFC 9110, section 9.3.6. A successful response has no body.
Status ConnectByHttp(TunnelExchange& exchange, const Tunnel& tunnel, const HostPort& target) {
  constexpr std::size_t kHeadBytesMax = 16 << 10;
  constexpr std::string_view kHttp = "HTTP/1.";
  const std::string authority = HostAndPort(target.host, target.port);
  std::string request = "CONNECT " + authority + " HTTP/1.1\r\nHost: " + authority + "\r\n";
  if (!tunnel.username.empty())
    request +=
        "Proxy-Authorization: Basic " + Base64(tunnel.username + ":" + tunnel.password) + "\r\n";
  GNEISS_ASSIGN_OR_RETURN(std::string head, exchange.Call(request + "\r\n", kHttp.size()));
  if (head != kHttp) return Fail(Errc::kNotFound, "it is no HTTP proxy");
  while (!head.ends_with("\n\r\n") && !head.ends_with("\n\n")) {
    if (head.size() == kHeadBytesMax) return Fail(Errc::kNotFound, "its response is too long");
    GNEISS_ASSIGN_OR_RETURN(const std::string next, exchange.Read(1));
    head += next;
  }
  const std::string line = head.substr(0, head.find_first_of("\r\n"));
  const std::string status = line.substr(line.find(' ') + 1);
  if (status.starts_with('2')) return {};
  const bool is_login = status.starts_with("407") || status.starts_with("401");
  return Fail(Errc::kNotFound, is_login ? kTunnelLoginRefused : "status " + Quotable(status));
}

}  // namespace

HostPort Route::TargetOf(const HostPort& advertised) const {
  auto found = address_map.find(LowerCase(HostAndPort(advertised.host, advertised.port)));
  if (found == address_map.end()) found = address_map.find("*");
  return found == address_map.end() ? advertised : found->second;
}

Status OpenTunnel(BlockingClient& client, const Tunnel& tunnel, const HostPort& target) {
  if (target.host.size() > UINT8_MAX || !IsHost(target.host))
    return Fail(Errc::kNotFound, "the broker's host name is invalid");
  const std::chrono::milliseconds timeout = client.timeout();
  TunnelExchange exchange(client);
  Status opened = tunnel.kind == Tunnel::Kind::kSocks5 ? ConnectBySocks(exchange, tunnel, target)
                                                       : ConnectByHttp(exchange, tunnel, target);
  client.set_timeout(timeout);
  return opened;
}

}  // namespace gneiss::server
