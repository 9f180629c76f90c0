// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <boost/asio/ip/address.hpp>

#include "protocol/base/result.h"
#include "server/base/host_port.h"

namespace gneiss::server {

namespace asio = boost::asio;

// An IPv4 address that reached a dual-stack socket as ::ffff:a.b.c.d, as a.b.c.d; others as is.
asio::ip::address Unmapped(const asio::ip::address& address);

// As Java prints a peer's address, which is what Kafka's tools show for group members:
// "/127.0.0.1" or "/0:0:0:0:0:0:0:1".
std::string JavaAddress(const asio::ip::address& address);

// "localhost", or a loopback address without brackets.
bool IsLoopbackHost(const std::string& host);

// An address in any form, as a connection's would be written; nothing when it is none.
std::optional<std::string> PlainAddress(const std::string& text);

}  // namespace gneiss::server
