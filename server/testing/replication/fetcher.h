// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>

#include "server/replica/replication/follower_state.h"
#include "server/testing/replication/world.h"

namespace gneiss::server::replication_simulation {

// Fetcher carries the requests of a FollowerState to its leader, and the responses back, as
// ReplicaFetcher and ReadForFollower do.
class Fetcher {
 public:
  Fetcher(World& world, Broker& follower) : world_(world), follower_(follower) {}

  void Follow(Broker& leader, LeaderEpoch epoch);
  void Stop();
  void CheckTimeout();

 private:
  struct Request {
    std::uint64_t turn;
    Broker* leader;
    LeaderEpoch epoch;
    FollowerState::Position position;
    std::int64_t broker_epoch;
  };

  void Continue();
  void Perform(LogWork work);
  void OnFetched(const Request& request, const LeaderAnswer& answer);
  void Respond(const Request& request, Task response);
  // These run on the leader.
  void ServeOffsets(const Request& request);
  void ServeFetch(const Request& request, bool is_first_read);
  void Park(const Request& request);

  World& world_;
  Broker& follower_;
  Broker* leader_ = nullptr;
  std::unique_ptr<FollowerState> state_;
  std::uint64_t turn_ = 0;  // what was begun in an earlier one is given up
  TimePoint deadline_ = TimePoint::max();
};

}  // namespace gneiss::server::replication_simulation
