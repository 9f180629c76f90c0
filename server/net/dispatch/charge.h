// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/net/dispatch/request_context.h"
#include "server/quota/client_quotas.h"
#include "server/quota/mutation_quota.h"

namespace gneiss::server {

// Who pays for a request. Serves as long as `ctx` does.
QuotaPayer PayerOf(const RequestContext& ctx);

// Charges a request's client and has it pause, if it must.
void Charge(RequestContext& ctx, QuotaKind kind, double amount);

// The same for the time that threads have worked for the request, unless that was done before.
void ChargeThreadTime(RequestContext& ctx);

// Adds the time of its life to the request that a thread works for.
class ThreadTime {
 public:
  explicit ThreadTime(RequestContext& ctx) : ctx_(ctx), start_(Clock::System().Now()) {}
  ~ThreadTime() { ctx_.AddThreadTime(Clock::System().Now() - start_); }
  ThreadTime(const ThreadTime&) = delete;
  ThreadTime& operator=(const ThreadTime&) = delete;

 private:
  RequestContext& ctx_;
  const TimePoint start_;
};

// For requests that create or delete partitions. Those from `first_strict_version` on can be told
// to come again later.
MutationQuota MutationQuotaOf(const RequestContext& ctx, std::int16_t first_strict_version);

}  // namespace gneiss::server
