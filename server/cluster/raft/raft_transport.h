// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <vector>

#include "protocol/base/shared_bytes.h"
#include "server/base/host_port.h"

namespace gneiss::server {

enum class RaftLinkEvent : std::uint8_t {
  kConnected,
  kClosed,   // by the peer, after kConnected
  kFailed,   // timed out, not resolved, or denied
  kRefused,  // nothing listens at the address
};

// RaftTransport carries packets to other controllers in RaftExchange requests. It may lose, delay,
// reorder and duplicate them. It reports to RaftVoter::OnResponse and OnLinkEvent, but never from
// within these calls.
// Threads: the voter's.
class RaftTransport {
 public:
  virtual ~RaftTransport() = default;
  // The addresses to stay connected to.
  virtual void SetPeers(const std::vector<HostPort>& addresses) = 0;
  virtual void Send(const HostPort& address, SharedBytes packet) = 0;
  // A peer has started: links that are down should retry without their backoff.
  virtual void RetryNow() = 0;
  // Replaces an established connection, resolving the name again. Its close is not reported.
  virtual void Reconnect(const HostPort& address) = 0;
};

}  // namespace gneiss::server
