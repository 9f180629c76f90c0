// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "protocol/error_codes.h"
#include "server/cluster/controller/plan.h"
#include "server/handlers/common/stays_local.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {

// Why the client cannot do this with ACLs; none if it can.
inline std::optional<Refusal> WhyNoAcls(const RequestContext& ctx, AclOperation operation) {
  if (!AccessOf(ctx).MayCluster(operation)) {
    constexpr auto kCode = protocol::ErrorCode::kClusterAuthorizationFailed;
    return Refusal{kCode, UnauthorizedText(kCode)};
  }
  if (ctx.server().config().authorizer.enabled) return std::nullopt;
  std::string message = "No Authorizer is configured on the broker";
  if (HasUpstream(ctx)) message += ". For the upstream cluster's ACLs, use gneiss --proxy.";
  return Refusal{protocol::ErrorCode::kSecurityDisabled, message};
}

}  // namespace gneiss::server
