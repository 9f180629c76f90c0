// SPDX-License-Identifier: Apache-2.0
#include "server/broker/cluster_readiness.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "server/metadata/lost_replicas.h"

namespace gneiss::server {
namespace {

constexpr std::string_view kReady = "ready\n";
constexpr std::size_t kNamedMax = 5;

// The partitions led here in which one other broker is out of sync, for one reason.
struct Missing {
  std::size_t partitions = 0;
  std::string names;  // of the first
};
using BrokerAndReason = std::pair<BrokerId, std::string_view>;

std::string_view Why(const MetadataImage& image, const PartitionImage& partition, BrokerId id,
                     bool fetches) {
  const auto broker = image.brokers().find(id);
  if (broker == image.brokers().end()) return "is not registered";
  if (broker->second.fenced) return "is fenced: it is down, or cannot reach the controllers";
  if (IsLost(partition, id)) return "has a store that is not writable";
  return fetches ? "is catching up" : "does not fetch, see its log and its /readyz";
}

std::map<BrokerAndReason, Missing> OutOfSync(const MetadataImage& image, BrokerId self,
                                             const Fetches& fetches) {
  std::map<BrokerAndReason, Missing> missing;
  for (const auto& [name, topic] : image.topics()) {
    for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
      const PartitionImage& partition = topic->partitions[i];
      if (partition.leader != self || partition.isr.size() >= partition.replicas.size()) continue;
      const PartitionId id(static_cast<std::int32_t>(i));
      for (const BrokerId replica : partition.replicas) {
        if (partition.IsInSync(replica)) continue;
        const auto why = Why(image, partition, replica, fetches(replica, topic->id, id));
        Missing& of_broker = missing[{replica, why}];
        if (++of_broker.partitions > kNamedMax) continue;
        of_broker.names += (of_broker.names.empty() ? "" : ", ") + name + "-" + std::to_string(i);
      }
    }
  }
  return missing;
}

}  // namespace

Readiness AmongOthers(Readiness readiness, const MetadataImage& image, BrokerId self,
                      const Standing& standing, const Fetches& fetches) {
  if (!standing.is_serving) {
    if (readiness.ready) readiness.text.replace(0, kReady.size(), "not ready\n");
    readiness.ready = false;
    readiness.text += "the broker is fenced: see the log\n";
  }
  if (!standing.is_heard) {
    readiness.text +=
        "no controller is reachable: metadata changes and leader elections are unavailable\n";
  }
  if (standing.lacks_most) {
    readiness.text +=
        "most partitions on disk are not in the cluster metadata: they are kept, offline\n";
  }
  if (const std::size_t lost = CountLost(image, self); lost > 0) {
    const bool is_one = lost == 1;
    readiness.text +=
        std::to_string(lost) + (is_one ? " partition is" : " partitions are") +
        " failed over to other brokers until a restart: " + (is_one ? "its" : "their") +
        " store is not writable\n";
  }
  for (const auto& [whose, missing] : OutOfSync(image, self, fetches)) {
    const auto& [id, why] = whose;
    const bool is_one = missing.partitions == 1;
    readiness.text += "broker " + std::to_string(id.value()) + " " + std::string(why) +
                      ": not in the ISR of " + std::to_string(missing.partitions) +
                      (is_one ? " partition" : " partitions") + " led here: " + missing.names +
                      (missing.partitions > kNamedMax ? ", ...\n" : "\n");
  }
  return readiness;
}

}  // namespace gneiss::server
