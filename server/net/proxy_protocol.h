// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "server/base/address_range.h"
#include "server/config/broker_config.h"

namespace gneiss::server {

// HAProxy's PROXY protocol, versions 1 and 2: a load balancer begins a connection with the
// addresses of the original one.
inline constexpr std::size_t kProxyHeaderBytesMax = 4096;

struct ProxyHeader {
  std::size_t bytes = 0;
  // None for the balancer's own connections, such as health checks.
  std::optional<boost::asio::ip::tcp::endpoint> source{};
  std::optional<boost::asio::ip::tcp::endpoint> destination{};
};

// Errors: kWouldBlock if `input` may be the beginning of one, else kMalformed.
Result<ProxyHeader> ParseProxyHeader(std::string_view input);

// The peers that have to send a header to this listener. An error names the setting.
Result<std::vector<AddressRange>> ReadTrustedProxies(const BrokerConfig& config,
                                                     const std::string& listener);

}  // namespace gneiss::server
