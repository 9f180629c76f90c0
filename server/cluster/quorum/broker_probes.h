// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/backoff.h"
#include "protocol/base/ids.h"
#include "server/base/host_port.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// Time as counted in ticks. It stands still while this controller is paused or busy.
using TickTime = std::chrono::milliseconds;

struct ProbeResult {
  std::optional<HostPort> accepted_at{};  // the numeric address, if a connection was established
  bool is_down = false;                   // none was, and not for a lack of local resources
};
// Tries the addresses in order until one accepts a connection. Does not block.
using Prober = std::function<std::future<ProbeResult>(std::vector<HostPort>)>;
std::future<ProbeResult> ProbeByTcp(std::vector<HostPort> addresses);

// BrokerProbes finds out whether a broker's listener has gone away. The kernel accepts connections
// for a process that is slow or paused. A failed probe counts only if the same address has accepted
// one during the same registration, so standby controllers probe each registration too.
// Threads: the voter's.
class BrokerProbes {
 public:
  // Brokers are probed on `listener` if they have it, else on any.
  BrokerProbes(Prober prober, std::string listener)
      : prober_(std::move(prober)), listener_(std::move(listener)) {}

  // `suspects` are probed again and again.
  void Tick(const MetadataImage& image, std::span<const BrokerId> suspects, TickTime now);
  // Whether the latest probe of this registration has failed, and began at `since` or later.
  bool IsDown(const BrokerImage& broker, TickTime since) const;

 private:
  struct Target {
    std::int64_t broker_epoch = -1;
    std::optional<HostPort> reachable_at{};
    std::future<ProbeResult> probe{};
    TickTime started_at{0};
    TickTime retry_after{0};
    Backoff backoff{TickTime(500), TickTime(60'000)};  // until it is first reached
    std::optional<TickTime> down_at{};
  };

  static void Collect(Target& target);
  std::vector<HostPort> AddressesOf(const BrokerImage& broker) const;

  const Prober prober_;
  const std::string listener_;
  std::map<BrokerId, Target> targets_;
};

}  // namespace gneiss::server
