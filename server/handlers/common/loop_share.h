// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

#include "server/base/limits.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {

// LoopShare is what one request may do upon an event loop, which has other clients to serve. A
// handler whose work grows with what exists counts it here, before it changes anything:
//   for (...) {
//     if (!share.Take(topic.partitions.size())) co_return response;  // begun again on a work loop
// Threads: its request's loop.
class LoopShare {
 public:
  explicit LoopShare(RequestContext& ctx) : ctx_(ctx) {}

  // Counts partitions, groups, settings or the like that are about to be looked at. False: leave
  // off, the answer will not be sent.
  bool Take(std::size_t elements) {
    elements_ += elements;
    if (elements_ > limits::kElementsOnLoopMax && !is_used_up_) is_used_up_ = ctx_.LeaveLoop();
    return !is_used_up_;
  }
  bool is_used_up() const { return is_used_up_; }

 private:
  RequestContext& ctx_;
  std::size_t elements_ = 0;
  bool is_used_up_ = false;
};

}  // namespace gneiss::server
