// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/quorum/broker_probes.h"

#include <algorithm>
#include <cerrno>

#include "protocol/base/worker.h"
#include "server/net/client/blocking_client.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kProbeTimeout{450};
constexpr TickTime kSuspectProbeInterval{200};
constexpr int kConcurrentProbesMax = 16;

// The address of a dead container does not refuse connections: it times out, or has no route.
ProbeResult ConnectToAny(const std::vector<HostPort>& addresses) {
  ProbeResult result;
  for (const HostPort& address : addresses) {
    const auto client = BlockingClient::Connect(address.host, address.port, kProbeTimeout);
    if (client) return {.accepted_at = client->PeerAddress()};
    const Error& error = client.error();
    result.is_down = error.code == Errc::kTimedOut || error.os_error == ECONNREFUSED ||
                     error.os_error == EHOSTUNREACH;
  }
  return result;
}

}  // namespace

// The worker is never stopped, since name resolution cannot be interrupted. Probes share nothing.
std::future<ProbeResult> ProbeByTcp(std::vector<HostPort> addresses) {
  std::packaged_task<ProbeResult()> task(
      [all = std::move(addresses)] { return ConnectToAny(all); });
  std::future<ProbeResult> result = task.get_future();
  static auto& worker = *new Worker("broker-probe", {.threads_max = 1024});
  if (!worker.Post(std::move(task))) return {};  // out of threads: no probe
  return result;
}

void BrokerProbes::Tick(const MetadataImage& image, std::span<const BrokerId> suspects,
                        TickTime now) {
  std::erase_if(targets_, [&image](const auto& entry) {
    const BrokerImage* const broker = image.FindBroker(entry.first);
    return broker == nullptr || broker->epoch != entry.second.broker_epoch;
  });
  int running = 0;
  for (auto& [id, target] : targets_) {
    Collect(target);
    if (target.probe.valid()) ++running;
  }
  for (const auto& [id, broker] : image.brokers()) {
    if (running >= kConcurrentProbesMax) return;
    Target& target = targets_[id];
    target.broker_epoch = broker.epoch;
    const bool is_wanted =
        target.reachable_at ? std::ranges::count(suspects, id) > 0 : !broker.fenced;
    if (!is_wanted || target.probe.valid() || now < target.started_at + target.retry_after)
      continue;
    target.probe =
        prober_(target.reachable_at ? std::vector{*target.reachable_at} : AddressesOf(broker));
    target.started_at = now;
    ++running;
  }
}

void BrokerProbes::Collect(Target& target) {
  if (!target.probe.valid() || target.probe.wait_for(TickTime(0)) != std::future_status::ready)
    return;
  ProbeResult result = target.probe.get();
  target.down_at.reset();
  if (result.is_down && target.reachable_at) target.down_at = target.started_at;
  if (result.accepted_at) target.reachable_at = std::move(result.accepted_at);
  target.retry_after = target.reachable_at ? kSuspectProbeInterval : target.backoff.Next();
}

bool BrokerProbes::IsDown(const BrokerImage& broker, TickTime since) const {
  const auto found = targets_.find(broker.id);
  return found != targets_.end() && found->second.broker_epoch == broker.epoch &&
         found->second.down_at >= since;
}

std::vector<HostPort> BrokerProbes::AddressesOf(const BrokerImage& broker) const {
  std::vector<HostPort> addresses;
  for (const auto& end_point : broker.end_points) {
    HostPort address{end_point.host, end_point.port};
    if (end_point.name == listener_) return {address};
    addresses.push_back(std::move(address));
  }
  return addresses;
}

}  // namespace gneiss::server
