// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "server/cluster/raft/raft_transport.h"
#include "server/net/client/peer_connection.h"

namespace gneiss::server {

// RaftLinks keeps a connection to each other controller, also while there is nothing to send: its
// close is the first sign that the peer has died. Each has a thread, and resolves the host name
// anew for every attempt. Packets for a link that is down are dropped.
// Threads: the voter's. The handlers run on the links' threads.
class RaftLinks final : public RaftTransport {
 public:
  struct Handlers {
    std::function<void(const HostPort&, SharedBytes)> on_response;
    std::function<void(const HostPort&, RaftLinkEvent, std::string)> on_event;
  };

  RaftLinks(PeerOptions options, Handlers handlers);
  ~RaftLinks() override;

  void SetPeers(const std::vector<HostPort>& addresses) override;
  void Send(const HostPort& address, SharedBytes packet) override;
  void RetryNow() override;
  void Reconnect(const HostPort& address) override;
  // Joins all threads. One that is resolving a name or connecting finishes that first.
  void Stop();

 private:
  class Link;

  const PeerOptions options_;
  const Handlers handlers_;
  std::vector<std::unique_ptr<Link>> links_;
  std::vector<std::unique_ptr<Link>> stopping_;
};

}  // namespace gneiss::server
