// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/api_keys.h"
#include "protocol/messages/alter_client_quotas.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// AlterClientQuotas (key 49), versions 0-1.
//   Sets and removes what users, client ids and addresses may use (KIP-546). All or nothing per
//   entity. v1 flexible.
//   The controller checks and writes (metadata/client_quotas_plan.h).
struct AlterClientQuotasHandler {
  static constexpr ApiKey kKey = ApiKey::kAlterClientQuotas;
  static constexpr VersionRange kVersions{0, 1};
  using Request = protocol::AlterClientQuotasRequest;
  using Response = protocol::AlterClientQuotasResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
