// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>
#include <vector>

#include "protocol/base/worker.h"
#include "protocol/messages/controller_registration.h"
#include "server/cluster/raft/raft_service.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"
#include "server/net/client/peer_connection.h"

namespace gneiss::server {

// ControllerRegistrar registers this controller's listeners and features with the active controller
// whenever the metadata lack this incarnation (KIP-919).
// Threads: any, except Start and Stop.
class ControllerRegistrar {
 public:
  // Hands the request to this node's own controller. A node need not reach its own address.
  using SubmitLocally = std::function<void(const protocol::ControllerRegistrationRequest&)>;

  // `raft` outlives it.
  ControllerRegistrar(const BrokerConfig& config, const std::vector<ListenerConfig>& listeners,
                      PeerOptions options, const RaftService& raft, SubmitLocally submit_locally);

  void Start();
  void Stop() { worker_.Stop(); }
  void OnImage(const MetadataImage& image);

 private:
  void Run();
  Status Register();

  const protocol::ControllerRegistrationRequest request_;
  PeerOptions options_;
  const RaftService& raft_;
  const SubmitLocally submit_locally_;
  std::atomic<bool> is_needed_ = false;
  Worker worker_{"registrar"};
};

}  // namespace gneiss::server
