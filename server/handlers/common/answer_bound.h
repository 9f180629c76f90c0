// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

#include "server/base/limits.h"
#include "server/handlers/common/loop_share.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {

// AnswerBound ends a request whose answer would outgrow all measure. What a request names again is
// answered again, as in Kafka, so that a few bytes may ask for megabytes each. Beyond
// limits::kAnswerBytesMax the connection is closed, as for other requests that cannot be served.
// Long before, the request leaves the event loop (LoopShare).
// Threads: its request's loop.
class AnswerBound {
 public:
  explicit AnswerBound(RequestContext& ctx) : ctx_(ctx), share_(ctx) {}

  // Counts what is about to be added to the answer, roughly. False: leave off, it will not be sent.
  bool Add(std::size_t bytes) {
    if (is_exceeded() || !share_.Take(bytes / kElementBytes)) return false;
    bytes_ += bytes;
    const bool is_too_large = bytes_ > limits::kAnswerBytesMax;
    if (is_too_large) ctx_.CloseConnection("the response to its request would be too large");
    return !is_too_large;
  }
  // A topic with so many partitions, each of which is answered by a few numbers or words.
  bool AddTopic(std::size_t partitions) { return Add(kElementBytes * (1 + partitions)); }

  // A group, and what there is to say of it. One that has nothing still has to be looked up.
  bool AddGroup(std::size_t bytes = 0) { return Add(kGroupBytes + bytes); }

  bool is_exceeded() const { return bytes_ > limits::kAnswerBytesMax || share_.is_used_up(); }

  static constexpr std::size_t kElementBytes = 100;
  static constexpr std::size_t kGroupBytes = 1000;

 private:
  RequestContext& ctx_;
  LoopShare share_;
  std::size_t bytes_ = 0;
};

}  // namespace gneiss::server
