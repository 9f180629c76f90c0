// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <vector>

#include "server/cluster/controller/controller.h"
#include "server/cluster/quorum/controller_stats.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_source.h"
#include "server/net/client/peer_connection.h"

namespace gneiss::server {

class RaftService;

// QuorumController is the controller of one voter: it replays the metadata log, and serves requests
// while this voter leads the quorum. Otherwise the response is NOT_CONTROLLER. Callers authorize.
// Threads: any, except Subscribe, Start and Stop. Subscribers run on Raft's thread: they must not
// block.
class QuorumController final : public MetadataSource, public Controller {
 public:
  struct Options {
    std::vector<ListenerConfig>
        advertised_listeners{};  // of this controller, with real hosts and ports
    PeerOptions to_controllers{};
  };

  // `config` and `raft`, which is open but not started, outlive it.
  QuorumController(const BrokerConfig& config, RaftService& raft, Options options);
  ~QuorumController() override;

  // Start and stop `raft` too. After Stop, every request has its response.
  Status Start();
  void Stop();

  // Of the committed records. Empty, at offset -1, until the first have been replayed.
  MetadataImagePtr image() const override;
  void Subscribe(Subscriber subscriber) override;
  bool is_active() const;
  ControllerStats stats() const;

  void Serve(ControllerCall call, Resume done) override;
  // Fails: producer ids are allocated to brokers.
  boost::asio::awaitable<Result<std::int64_t>> AllocateProducerIds() override;

 private:
  class Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace gneiss::server
