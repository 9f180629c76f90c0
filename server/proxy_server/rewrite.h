// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/base/host_port.h"
#include "server/proxy_server/relayed_apis.h"

namespace gneiss::server::proxy {

// These functions edit encoded responses, so all other bytes stay, unknown tagged fields included.
// Errors: kMalformed.

// The address at which the client reaches an upstream broker. With a negative id: one that leads
// nowhere.
using Advertise = std::function<HostPort(BrokerId node, const HostPort& upstream)>;

// The first `replaced` bytes of a body become `bytes`.
struct NewHead {
  std::string bytes;
  std::size_t replaced = 0;
};

// `body` follows the correlation id. Of a Metadata response, a prefix with the brokers is enough.
Result<NewHead> RewriteHead(const RelayedApi& api, std::int16_t version,
                            std::span<const std::byte> body, const Advertise& advertise);

// A response's size comes first and its NodeEndpoints last. If the size has been sent, endpoints
// that do not fit are left out, so that the client asks for metadata, and spare bytes become an
// unknown tagged field.
enum class TailSize : std::uint8_t { kAny, kUnchanged };

// `tail` is all that follows the scanner's position `at`, which is kEndpoints or kTaggedEndpoints.
Result<std::string> RewriteTail(wire::FieldRole at, std::span<const std::byte> tail, TailSize size,
                                const Advertise& advertise);

}  // namespace gneiss::server::proxy
