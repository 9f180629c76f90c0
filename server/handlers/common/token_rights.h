// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/error_codes.h"
#include "server/net/dispatch/request_context.h"
#include "server/security/sasl_session.h"

namespace gneiss::server {

// Whether a client may ask about delegation tokens at all: it has proved by something else than a
// token who it is, and nobody reads what is secret of them on its way.
inline bool MayUseTokens(RequestContext& ctx) {
  // The broker has checked the protocol of the client's own connection.
  if (ctx.origin() != RequestOrigin::kDirect) return ctx.origin() == RequestOrigin::kForwarded;
  const ConnectionInfo& client = ctx.connection();
  if (client.protocol == SecurityProtocol::kPlaintext) return false;
  if (client.protocol == SecurityProtocol::kSsl) return client.principal != Principal();
  return ctx.sasl() != nullptr && !ctx.sasl()->is_by_token();
}

// What other clients get that would change when a token ends.
template <class Response>
Response TokenChangeRefused() {
  Response response;
  response.error_code = ToWire(protocol::ErrorCode::kDelegationTokenRequestNotAllowed);
  response.expiry_timestamp_ms = -1;
  return response;
}

}  // namespace gneiss::server
