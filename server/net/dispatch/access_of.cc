// SPDX-License-Identifier: Apache-2.0
#include "server/net/dispatch/access_of.h"

#include <string>

#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {

Access AccessOf(const RequestContext& ctx) {
  static const AuthorizerConfig kNoAuthorizer;
  const AuthorizerConfig& config =
      ctx.origin() == RequestOrigin::kBroker ? kNoAuthorizer : ctx.server().config().authorizer;
  if (!config.enabled) return {config, ctx.principal(), "", nullptr};
  std::string host = ctx.connection().client_host;
  if (host.starts_with('/')) host.erase(0, 1);  // groups record addresses as Java prints them
  return {config, ctx.principal(), std::move(host), ctx.server().metadata().image()};
}

}  // namespace gneiss::server
