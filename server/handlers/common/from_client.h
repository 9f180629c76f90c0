// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <utility>

#include "server/cluster/controller/controller.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {

// What the controller is told of the client whose request it gets. `quota`: see MutationQuotaOf.
inline ControllerRequest FromClient(const RequestContext& ctx, MutationQuota* quota = nullptr) {
  if (ctx.origin() == RequestOrigin::kBroker) return {.version = ctx.version(), .quota = quota};
  std::string host = ctx.connection().client_host;
  if (host.starts_with('/')) host.erase(0, 1);  // groups record addresses as Java prints them
  return {.version = ctx.version(),
          .quota = quota,
          .client = AskingClient{
              .principal = ctx.principal(), .client_id = ctx.client_id(), .host = std::move(host)}};
}

}  // namespace gneiss::server
