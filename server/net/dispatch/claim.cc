// SPDX-License-Identifier: Apache-2.0
#include "server/net/dispatch/claim.h"

#include <string>

namespace gneiss::server {

Claim KeptClaimOf(const RequestContext& ctx) {
  constexpr std::size_t kNameBytesMax = 128;
  const ConnectionInfo& connection = ctx.connection();
  std::string lane;
  lane.reserve(kNameBytesMax);
  lane.append("listener=")
      .append(connection.listener)
      .append(" host=")
      .append(connection.client_host);
  lane.append(" user=").append(connection.principal.name, 0, kNameBytesMax);
  lane.append(" client_id=");
  for (const char c : std::string_view(ctx.client_id()).substr(0, kNameBytesMax)) {
    if (c < '0' || c > '9') {
      lane += c;
    } else if (lane.back() != '*') {
      lane += '*';
    }
  }
  return {std::move(lane)};
}

Claim ClaimOf(const RequestContext& ctx) {
  Claim claim = KeptClaimOf(ctx);
  claim.client = ctx.connection().presence;
  return claim;
}

}  // namespace gneiss::server
