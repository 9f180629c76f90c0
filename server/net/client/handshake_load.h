// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>

namespace gneiss::server {

// How many threads are in a step of a client's TLS handshake, as opposed to waiting for the peer.
inline std::atomic<unsigned>& ComputingTlsHandshakes() {
  static std::atomic<unsigned> count = 0;
  return count;
}

}  // namespace gneiss::server
