// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

#include "server/base/limits.h"

namespace gneiss::server {

// SendBuffer bounds what the kernel and TLS hold for a client that reads slowly. The kernel would
// queue 4 MB for each, which cgroup v2 counts against the memory limit. So only as many connections
// as a sixteenth of that limit affords get an unlimited buffer. The others may have any amount in
// flight, but little that is unsent. Threads: its connection's loop.
class SendBuffer {
 public:
  SendBuffer() = default;
  ~SendBuffer() { Release(); }
  SendBuffer(const SendBuffer&) = delete;
  SendBuffer& operator=(const SendBuffer&) = delete;

  // How much to offer to `socket` at once, when `output_bytes` wait for it.
  std::size_t OfferMax(int socket, std::size_t output_bytes);
  // The client has read its responses, so another connection may have the unlimited buffer.
  void Release();

 private:
  bool is_unlimited_ = false, is_limited_ = false;
};

}  // namespace gneiss::server
