// SPDX-License-Identifier: Apache-2.0
#include "server/security/authentication_log.h"

#include <atomic>
#include <string>

#include "server/base/burst_log.h"
#include "server/base/text.h"

namespace gneiss::server {
namespace {

std::atomic<std::uint64_t> failed_authentications = 0;

std::string AttemptFields(const AuthenticationAttempt& attempt) {
  return " user=" + Quotable(attempt.user) + " mechanism=" + Quotable(attempt.mechanism) +
         " listener=" + std::string(attempt.listener) + " peer=" + std::string(attempt.peer);
}

}  // namespace

void LogAuthentication(const AuthenticationAttempt& attempt) {
  LOG_BURST(INFO, "authenticated") << AttemptFields(attempt);
}

void LogFailedAuthentication(const AuthenticationAttempt& attempt, std::string_view reason) {
  failed_authentications.fetch_add(1, std::memory_order_relaxed);
  LOG_BURST(INFO, "failed authentication") << AttemptFields(attempt) << ": " << Quotable(reason);
}

std::uint64_t FailedAuthentications() {
  return failed_authentications.load(std::memory_order_relaxed);
}

}  // namespace gneiss::server
