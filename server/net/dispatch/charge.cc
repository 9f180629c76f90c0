// SPDX-License-Identifier: Apache-2.0
#include "server/net/dispatch/charge.h"

#include <chrono>

#include "server/net/dispatch/api_server.h"

namespace gneiss::server {

QuotaPayer PayerOf(const RequestContext& ctx) {
  return {.user = ctx.principal().name, .client_id = ctx.client_id()};
}

void Charge(RequestContext& ctx, QuotaKind kind, double amount) {
  if (ctx.origin() == RequestOrigin::kBroker) return;
  ctx.Pause(ctx.server().quotas().Charge(kind, PayerOf(ctx), amount));
}

void ChargeThreadTime(RequestContext& ctx) {
  if (!ctx.server().quotas().IsLimited(QuotaKind::kRequest)) return;
  // A default quota must not delay heartbeats and Raft's messages.
  if (ctx.server().AsBroker() == nullptr) return;
  using Hundredths = std::chrono::duration<double, std::centi>;
  const auto time = ctx.TakeThreadTime();
  // Other brokers do not pay for the transactions that they end here: they may share a quota with
  // clients, which would hold up everybody's.
  if (!time || ctx.api_key() == ApiKey::kWriteTxnMarkers) return;
  Charge(ctx, QuotaKind::kRequest, Hundredths(*time).count());
}

MutationQuota MutationQuotaOf(const RequestContext& ctx, std::int16_t first_strict_version) {
  return {ctx.server().quotas(), PayerOf(ctx),
          ctx.version() < first_strict_version || ctx.origin() == RequestOrigin::kBroker
              ? ClientQuotas::WhenOwing::kChargeAll
              : ClientQuotas::WhenOwing::kRefuse};
}

}  // namespace gneiss::server
