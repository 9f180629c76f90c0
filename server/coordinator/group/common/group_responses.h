// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "server/coordinator/group/protocol/group_api.h"

namespace gneiss::server {

// Takes the result of a request. Runs once, on any thread, never under the shard's mutex.
template <class T>
using Responder = std::move_only_function<void(T)>;

// Responses that are collected under the shard's mutex and run after it is released.
using Deliveries = std::vector<std::move_only_function<void()>>;

template <class T>
T ErrorResult(ErrorCode error) {
  if constexpr (std::is_same_v<T, ErrorCode>) {
    return error;
  } else {
    T result;
    result.error = error;
    return result;
  }
}

template <class T>
T GroupIdNotFound(const std::string& message) {
  T result = ErrorResult<T>(ErrorCode::kGroupIdNotFound);
  result.error_message = message;
  return result;
}

inline JoinResult JoinError(ErrorCode error, const JoinRequest& request) {
  auto result = ErrorResult<JoinResult>(error);
  result.member_id = request.identity.member_id;
  return result;
}

// Responds without waiting for a write.
template <class T>
void RespondNow(T result, Responder<T> respond, Deliveries& out) {
  out.push_back([result = std::move(result), respond = std::move(respond)]() mutable {
    respond(std::move(result));
  });
}

// The completion of a write: responds with `result`, or with the write's error.
template <class T>
Responder<ErrorCode> RespondAfterWrite(T result, Responder<T> respond) {
  return [result = std::move(result), respond = std::move(respond)](ErrorCode error) mutable {
    respond(error == ErrorCode::kNone ? std::move(result) : ErrorResult<T>(error));
  };
}

}  // namespace gneiss::server
