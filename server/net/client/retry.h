// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <initializer_list>
#include "protocol/base/backoff.h"
#include "protocol/base/result.h"
#include "protocol/error_codes.h"

namespace gneiss::client {

// For a caller's exceptions to IsRetriable(ErrorCode).
inline bool IsOneOf(protocol::ErrorCode code, std::initializer_list<protocol::ErrorCode> codes) {
  return std::ranges::count(codes, code) > 0;
}

// Whether a call that got no response may get one on a new connection. Not if the request or the
// credentials are at fault, or this process is stopping.
inline bool IsRetriable(const Error& error) {
  if (error.code == Errc::kShuttingDown) return error.os_error != 0;  // closed by the broker
  return error.code != Errc::kInvalidArgument && error.code != Errc::kUnsupportedVersion;
}

// The first error in the reply to a typed call, or in a part of it.
template <class Reply>
protocol::ErrorCode FirstError(const Reply& reply) {
  if constexpr (requires { reply.error_code; }) {
    if (reply.error_code != 0) return protocol::ErrorCodeFromWire(reply.error_code);
  }
  if constexpr (requires { reply.partitions; }) {
    return FirstError(reply.partitions);
  } else if constexpr (!requires { reply.error_code; }) {
    for (const auto& part : reply) {
      if (const auto error = FirstError(part); error != protocol::ErrorCode::kNone) return error;
    }
  }
  return protocol::ErrorCode::kNone;
}
inline protocol::ErrorCode FirstError(protocol::ErrorCode code) { return code; }

struct RetryPolicy {
  std::chrono::milliseconds timeout;  // no attempt begins later
  Backoff backoff{std::chrono::milliseconds(50), std::chrono::seconds(1), /*jitter=*/0.2};
  std::function<bool(protocol::ErrorCode)> is_retriable = protocol::IsRetriable;
};

// Repeats `attempt` while its Result is a retriable error or has a retriable FirstError, and
// returns the last one. Blocks. `attempt` looks up its leader or coordinator each time. REQUIRES:
// the request may have its effect twice, since a response may be lost.
template <class Attempt>
auto Retry(RetryPolicy policy, Attempt attempt) {
  const TimePoint deadline = Clock::System().Now() + policy.timeout;
  while (true) {
    auto result = attempt();
    bool repeats = !result && IsRetriable(result.error());
    if constexpr (!std::same_as<decltype(result), Status>) {
      const auto error = result ? FirstError(*result) : protocol::ErrorCode::kNone;
      if (error != protocol::ErrorCode::kNone) repeats = policy.is_retriable(error);
    }
    if (!repeats || !policy.backoff.Sleep(deadline)) return result;
  }
}

}  // namespace gneiss::client
