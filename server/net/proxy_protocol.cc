// SPDX-License-Identifier: Apache-2.0
#include "server/net/proxy_protocol.h"

#include <algorithm>
#include <cstring>

#include "protocol/base/big_endian.h"
#include "protocol/base/shared_bytes.h"
#include "server/config/properties.h"
#include "server/config/proxy_protocol_keys.h"

namespace gneiss::server {
namespace {

using ProxiedEndpoint = boost::asio::ip::tcp::endpoint;

constexpr std::string_view kProxyV1 = "PROXY ", kProxyV2("\r\n\r\n\0\r\nQUIT\n", 12);

std::unexpected<Error> IncompleteProxyHeader() {
  return Fail(Errc::kWouldBlock, "its PROXY protocol header did not arrive in time");
}
std::unexpected<Error> InvalidProxyHeader() {
  return Fail(Errc::kMalformed, "its PROXY protocol header is invalid");
}

Result<ProxyHeader> ParseProxyV1(std::string_view input) {
  constexpr std::size_t kLineBytesMax = 107;
  const std::size_t end = input.substr(0, kLineBytesMax).find("\r\n");
  if (end == input.npos)
    return input.size() < kLineBytesMax ? IncompleteProxyHeader() : InvalidProxyHeader();
  const auto words = Split(input.substr(0, end), ' ');
  if (words.size() > 1 && words[1] == "UNKNOWN") return ProxyHeader{.bytes = end + 2};
  if (words.size() != 6) return InvalidProxyHeader();
  const auto endpoint_at = [&words](std::size_t at) -> std::optional<ProxiedEndpoint> {
    boost::system::error_code error;
    const auto address = boost::asio::ip::make_address(std::string(words[at]), error);
    const auto port = ParseNumber<std::uint16_t>(words[at + 2]);
    if (error || !IsHost(words[at]) || !port || words[1] != (address.is_v4() ? "TCP4" : "TCP6"))
      return {};
    return ProxiedEndpoint(address, *port);
  };
  ProxyHeader header{end + 2, endpoint_at(2), endpoint_at(3)};
  if (!header.source || !header.destination) return InvalidProxyHeader();
  return header;
}

// `body` has both addresses, then both ports.
template <class Address>
Result<ProxyHeader> WithProxiedEndpoints(std::size_t bytes, std::string_view body) {
  typename Address::bytes_type address;
  if (body.size() < 2 * (address.size() + 2)) return InvalidProxyHeader();
  const auto endpoint_at = [&](std::size_t index) {
    std::memcpy(address.data(), &body[index * address.size()], address.size());
    return ProxiedEndpoint(Address(address), LoadBigEndian<std::uint16_t>(
                                                 &AsBytes(body)[2 * (address.size() + index)]));
  };
  return ProxyHeader{bytes, endpoint_at(0), endpoint_at(1)};
}

Result<ProxyHeader> ParseProxyV2(std::string_view input) {
  constexpr std::size_t kCommandAt = 12, kFamilyAt = 13, kLengthAt = 14, kBodyAt = 16;
  constexpr char kLocal = 0x20, kProxy = 0x21, kUnspecified = 0, kTcp4 = 0x11, kTcp6 = 0x21,
                 kUnix = 0x31;
  if (input.size() < kBodyAt) return IncompleteProxyHeader();
  const std::size_t bytes = kBodyAt + LoadBigEndian<std::uint16_t>(&AsBytes(input)[kLengthAt]);
  const char command = input[kCommandAt], family = input[kFamilyAt];
  if (bytes > kProxyHeaderBytesMax || (command != kLocal && command != kProxy))
    return InvalidProxyHeader();
  if (input.size() < bytes) return IncompleteProxyHeader();
  if (command == kLocal || family == kUnspecified || family == kUnix)
    return ProxyHeader{.bytes = bytes};
  const std::string_view body = input.substr(kBodyAt, bytes - kBodyAt);
  if (family == kTcp4) return WithProxiedEndpoints<boost::asio::ip::address_v4>(bytes, body);
  if (family == kTcp6) return WithProxiedEndpoints<boost::asio::ip::address_v6>(bytes, body);
  return InvalidProxyHeader();
}

}  // namespace

Result<ProxyHeader> ParseProxyHeader(std::string_view input) {
  if (input.starts_with(kProxyV1)) return ParseProxyV1(input);
  if (input.starts_with(kProxyV2)) return ParseProxyV2(input);
  if (kProxyV1.starts_with(input) || kProxyV2.starts_with(input)) return IncompleteProxyHeader();
  return Fail(Errc::kMalformed, "it sent no PROXY protocol header, but its address is in " +
                                    std::string(kProxyProtocolTrustedKey));
}

Result<std::vector<AddressRange>> ReadTrustedProxies(const BrokerConfig& config,
                                                     const std::string& listener) {
  const Properties properties(config.static_values);
  const std::string names = UpperCase(properties.Text(kProxyProtocolListenersKey, ""));
  const std::string_view addresses = properties.Text(kProxyProtocolTrustedKey, "");
  std::vector<AddressRange> ranges;
  if (!config.has_broker_role || (names.empty() && addresses.empty())) return ranges;
  const auto exists = [&config](std::string_view name) {
    return std::ranges::count(config.listeners, name, &ListenerConfig::name) > 0;
  };
  if (names.empty() || !std::ranges::all_of(SplitList(names), exists))
    return WrongSetting(kProxyProtocolListenersKey, names, "it must name listeners for clients");
  for (const std::string_view one : Split(addresses, ',')) {
    std::string text(Trim(one));
    if (!text.contains('/')) text += text.contains(':') ? "/128" : "/32";
    const auto range = AddressRange::Parse(text);
    if (!range)
      return WrongSetting(kProxyProtocolTrustedKey, addresses,
                          "it must list IP addresses or ranges, such as 10.0.0.0/24");
    if (Contains(SplitList(names), listener)) ranges.push_back(*range);
  }
  return ranges;
}

}  // namespace gneiss::server
