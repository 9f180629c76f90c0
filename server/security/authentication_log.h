// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>

namespace gneiss::server {

// The log lines about authentication, at INFO and with bursts summed up. Threads: any.

struct AuthenticationAttempt {
  std::string_view listener;
  std::string_view peer;
  std::string_view mechanism;  // of SASL or HTTP, or "SSL"
  std::string_view user;       // as claimed; empty: the client has named none
};

void LogAuthentication(const AuthenticationAttempt& attempt);
void LogFailedAuthentication(const AuthenticationAttempt& attempt, std::string_view reason);

// How many have failed in this process.
std::uint64_t FailedAuthentications();

}  // namespace gneiss::server
