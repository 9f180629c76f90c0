// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/push_telemetry.h"

#include <utility>

#include "protocol/error_codes.h"
#include "server/admin/telemetry/client_telemetry.h"
#include "server/handlers/common/client_instance.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/claim.h"

namespace gneiss::server {

boost::asio::awaitable<PushTelemetryHandler::Response> PushTelemetryHandler::Handle(
    RequestContext& ctx, Request request) {
  using protocol::ErrorCode;
  ClientTelemetry& telemetry = ctx.broker().telemetry();
  Response response;
  if (!SpeaksFor(ctx, request.client_instance_id)) {
    response.error_code = ToWire(ErrorCode::kThrottlingQuotaExceeded);
    co_return response;
  }
  const auto grant = telemetry.Push({.instance = request.client_instance_id,
                                     .subscription_id = request.subscription_id,
                                     .terminating = request.terminating,
                                     .known_codec = IsTelemetryCodec(request.compression_type),
                                     .bytes = request.metrics.size()});
  if (!grant) {
    response.error_code = ToWire(grant.error());
    co_return response;
  }
  if (request.metrics.size() == 0) co_return response;
  auto work = [&telemetry, &grant = *grant, &client_id = ctx.client_id(),
               codec = request.compression_type, metrics = std::move(request.metrics)] {
    return telemetry.Post(grant, client_id, codec, metrics);
  };
  response.error_code =
      ToWire(co_await ctx.broker().queues().cpu().Run(std::move(work), KeptClaimOf(ctx)));
  co_return response;
}

}  // namespace gneiss::server
