// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

#include "protocol/base/result.h"
#include "protocol/wire/writer.h"

namespace gneiss::server {

// PendingResponse is a request that its handler has begun without a coroutine (ServedApi::begin).
// Threads: its connection's loop only.
class PendingResponse {
 public:
  virtual ~PendingResponse() = default;

  // `ready` runs once, later, on the loop. REQUIRES: this object lives until then; `ready` may own
  // it.
  virtual void WhenReady(std::move_only_function<void()> ready) = 0;
  // Appends the response's body. REQUIRES: it is ready.
  virtual Status Encode(wire::Writer& out) = 0;
};

}  // namespace gneiss::server
