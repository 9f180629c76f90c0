// SPDX-License-Identifier: Apache-2.0
#include "server/controller_server/envelope_handler.h"

#include <algorithm>
#include <array>
#include <utility>

#include "server/cluster/controller/api_list.h"
#include "server/controller_server/controller_apis.h"
#include "server/controller_server/controller_server.h"
#include "server/handlers/common/serve_envelope.h"

namespace gneiss::server {
namespace {

constexpr auto kForwardableApis = [] {
  std::array<ApiKey, AdminApis::kKeys.size() + 1> keys{ApiKey::kAllocateProducerIds};
  std::ranges::copy(AdminApis::kKeys, keys.begin() + 1);
  return keys;
}();

}  // namespace

asio::awaitable<EnvelopeHandler::Response> EnvelopeHandler::Handle(RequestContext& ctx,
                                                                   Request request) {
  return ServeEnvelope(ctx, std::move(request),
                       {.apis = ControllerApis(),
                        .forwardable = kForwardableApis,
                        .is_standby = !ControllerServerOf(ctx).controller().is_active()});
}

}  // namespace gneiss::server
