// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>

#include "protocol/error_codes.h"
#include "protocol/messages/error_codes_of.h"
#include "protocol/wire/writer.h"
#include "server/net/dispatch/charge.h"

namespace gneiss::server {

// The last step of every request: charges the request quota, counts the errors, encodes the body.
template <class Response>
Status EncodeResponse(RequestContext& ctx, Response& response, wire::Writer& out) {
  ChargeThreadTime(ctx);
  if constexpr (requires { response.throttle_time_ms; }) {
    response.throttle_time_ms =
        std::max(response.throttle_time_ms, static_cast<std::int32_t>(ctx.pause().count()));
  }
  protocol::ErrorCodesOf<Response>::ForEach(response, [&ctx](std::int16_t code) {
    if (code != ToWire(protocol::ErrorCode::kNone)) ctx.CountError(code);
  });
  constexpr std::size_t kSmallResponseBytes = 256;
  out.Reserve(kSmallResponseBytes);
  return response.Encode(out, ctx.version());
}

}  // namespace gneiss::server
