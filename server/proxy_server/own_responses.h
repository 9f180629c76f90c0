// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "protocol/api_keys.h"
#include "protocol/base/result.h"
#include "server/security/sasl_session.h"

namespace gneiss::server::proxy {

// The requests that the proxy answers itself: SASL, where it does not pass, and ApiVersions in a
// version that it could not rewrite.

struct OwnResponse {
  std::string frame;
  std::string refusal{};  // if set, the connection is closed after the frame
};

// `request` is a frame without its size. `sasl` is null on a listener without SASL. Errors:
// kMalformed. May block, to read the listener's current users.
Result<OwnResponse> Respond(std::span<const std::byte> request, SaslSession* sasl);

}  // namespace gneiss::server::proxy
