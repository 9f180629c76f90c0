// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "protocol/base/result.h"

namespace gneiss::server {

// Where a node listens.
struct HostPort {
  std::string host;
  std::uint16_t port = 0;
  bool operator==(const HostPort&) const = default;
};

// "127.0.0.1:9092" or "[::1]:9092".
std::string HostAndPort(const std::string& host, std::uint16_t port);

// The other way. kInvalidArgument: the text is not of that form. The host may be empty.
Result<HostPort> ParseHostAndPort(const std::string& text);

}  // namespace gneiss::server
