// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/client/upstream_route.h"

#include <glog/logging.h>
#include <re2/re2.h>
#include <optional>
#include <set>
#include <string>

namespace gneiss::server {
namespace {

std::optional<HostPort> ParseRouteAddress(std::string_view text) {
  const Result<HostPort> address = ParseHostAndPort(std::string(Trim(text)));
  if (!address || address->host.empty() || !IsHost(address->host) || address->port == 0) return {};
  return *address;
}

Status ReadAddressMap(const Properties& properties, Route& route) {
  constexpr char kKey[] = "upstream.address.map";
  const std::string_view list = properties.Text(kKey, "");
  for (const std::string_view entry : SplitList(list)) {
    if (entry.empty()) continue;
    const auto sides = Split(entry, '=');
    const auto from = ParseRouteAddress(sides.front()), to = ParseRouteAddress(sides.back());
    if (sides.size() != 2 || !to || (!from && Trim(sides.front()) != "*"))
      return WrongSetting(kKey, list, "each entry must be host:port=host:port or *=host:port");
    const std::string name = from ? LowerCase(HostAndPort(from->host, from->port)) : "*";
    if (!route.address_map.emplace(name, *to).second)
      return WrongSetting(kKey, list, name + " is mapped twice");
  }
  return {};
}

Result<Tunnel> ReadTunnel(const Properties& properties, const std::string& url) {
  if (url.contains('@')) {  // the error must not show a password
    return Fail(Errc::kInvalidArgument,
                "upstream.tunnel.url: credentials belong in upstream.tunnel.username and "
                "upstream.tunnel.password");
  }
  std::string scheme, authority;
  RE2::FullMatch(LowerCase(url), "(socks5h?|http)://([^/]+)/?", &scheme, &authority);
  const auto address = ParseRouteAddress(authority);
  if (!address)
    return WrongSetting("upstream.tunnel.url", url,
                        "it must be socks5://host:port or http://host:port");
  Tunnel tunnel{scheme == "http" ? Tunnel::Kind::kHttpConnect : Tunnel::Kind::kSocks5, *address,
                std::string(properties.Text("upstream.tunnel.username", "")),
                std::string(properties.Text("upstream.tunnel.password", ""))};
  if (tunnel.username.size() > UINT8_MAX || tunnel.password.size() > UINT8_MAX ||
      (tunnel.username.empty() && !tunnel.password.empty())) {
    return WrongSetting("upstream.tunnel.username", tunnel.username,
                        "it must have 1 to 255 bytes, and upstream.tunnel.password up to 255");
  }
  return tunnel;
}

}  // namespace

Result<Route> ReadUpstreamRoute(const Properties& properties) {
  Route route;
  GNEISS_RETURN_IF_ERROR(ReadAddressMap(properties, route));
  if (const std::string url(properties.Text("upstream.tunnel.url", "")); !url.empty()) {
    GNEISS_ASSIGN_OR_RETURN(route.tunnel, ReadTunnel(properties, url));
  }
  return route;
}

void WarnOfSharedTargets(const UpstreamConfig& config, const protocol::MetadataResponse& metadata) {
  if (config.uses_tls || config.route.address_map.empty()) return;
  std::set<std::string> targets;
  for (const auto& broker : metadata.brokers) {
    const auto [host, port] =
        config.route.TargetOf({broker.host, static_cast<std::uint16_t>(broker.port)});
    if (targets.insert(HostAndPort(host, port)).second) continue;
    LOG_EVERY_T(WARNING, 300) << "upstream.address.map leads several brokers to "
                              << Quotable(HostAndPort(host, port))
                              << "; without TLS each needs an address of its own";
  }
}

}  // namespace gneiss::server
