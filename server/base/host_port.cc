// SPDX-License-Identifier: Apache-2.0
#include "server/base/host_port.h"

#include <string_view>

#include "server/base/text.h"

namespace gneiss::server {

std::string HostAndPort(const std::string& host, std::uint16_t port) {
  const bool brackets = host.find(':') != std::string::npos;
  return (brackets ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

Result<HostPort> ParseHostAndPort(const std::string& text) {
  const std::size_t colon = text.rfind(':');
  const auto port = ParseNumber<std::uint16_t>(std::string_view(text).substr(colon + 1));
  if (colon == std::string::npos || !port) {
    return Fail(Errc::kInvalidArgument, text + ": expected host:port");
  }
  HostPort parsed{.host = text.substr(0, colon), .port = *port};
  if (parsed.host.starts_with('[') && parsed.host.ends_with(']')) {
    parsed.host = parsed.host.substr(1, parsed.host.size() - 2);
  }
  return parsed;
}

}  // namespace gneiss::server
