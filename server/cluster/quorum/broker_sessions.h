// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "server/cluster/controller/replication/broker_plans.h"
#include "server/cluster/quorum/broker_probes.h"
#include "server/cluster/raft/raft_types.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

struct ReceivedHeartbeat {
  protocol::BrokerHeartbeatRequest request;
  std::weak_ptr<const void> connection;  // expires when it is closed
};

// BrokerSessions decides which brokers are alive. A session ends when it times out, or earlier if
// the broker's process is gone (docs/decisions/0028-fast-fencing-and-unclean-recovery.md).
// Pure: no clock, no I/O. Threads: the voter's.
class BrokerSessions {
 public:
  enum class Cause : std::uint8_t { kTimedOut, kProcessEnded };
  struct Ended {
    BrokerId broker;
    Cause cause;
  };

  // Each unfenced broker begins with a full session.
  BrokerSessions(const MetadataImage& image, TickTime timeout, TickTime now);

  // The process of this broker had been silent for so long when the sessions began.
  void Backdate(BrokerId broker, TickTime silence);

  bool HasSession(const MetadataImage& image, BrokerId broker) const {
    return Find(image, broker) != nullptr;
  }
  HeartbeatFacts FactsFor(const MetadataImage& image, BrokerId broker) const;
  // An accepted heartbeat, which leads to `state` by the records up to `last_offset`.
  void OnHeartbeat(const ReceivedHeartbeat& heartbeat, BrokerState state, Offset last_offset);
  // Whether the registered incarnation keeps out the one that asks.
  bool BlocksRegistration(const MetadataImage& image,
                          const protocol::BrokerRegistrationRequest& request) const;

  // Returns the brokers whose connection has closed. `controllers` stand in for the brokers of
  // combined nodes that have not sent a heartbeat to this controller yet.
  std::vector<BrokerId> Tick(const MetadataImage& image,
                             std::span<const RaftNodeStatus> controllers, TickTime now);
  // The one with the oldest heartbeat first. Each is reported until it is removed.
  std::vector<Ended> FindEnded(const MetadataImage& image, const BrokerProbes& probes) const;
  void Remove(BrokerId broker) { sessions_.erase(broker); }

 private:
  struct Session {
    std::int64_t broker_epoch = -1;
    TickTime expires_at{0};
    std::optional<std::weak_ptr<const void>> connection{};  // of the last heartbeat
    std::optional<TickTime> disconnected_at{};
    Offset metadata_offset{-1};
    std::optional<Offset> controlled_shutdown_offset{};
  };

  // Of the present registration; null if there is none.
  const Session* Find(const MetadataImage& image, BrokerId broker) const;
  bool StaysDisconnected(const Session& session) const;

  const TickTime timeout_;
  TickTime now_;
  std::map<BrokerId, Session> sessions_;
};

}  // namespace gneiss::server
