// SPDX-License-Identifier: Apache-2.0
#include "server/broker/cluster_readiness.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "server/metadata/lost_replicas.h"
#include "server/metadata/recovery_plan.h"

namespace gneiss::server {
namespace {

constexpr std::string_view kReady = "ready\n";
constexpr std::size_t kNamedMax = 5;
constexpr std::string_view kDoesNotFetch = "does not fetch, see its log and its /readyz";
constexpr std::chrono::minutes kUnreachableMax{2};

// Some partitions, of which the first are named.
struct Missing {
  std::size_t partitions = 0;
  std::string names;

  void Add(const std::string& topic, PartitionId id) {
    if (++partitions > kNamedMax) return;
    names += (names.empty() ? "" : ", ") + topic + "-" + std::to_string(id.value());
  }
  std::string Line(const std::string& which = "") const {
    return std::to_string(partitions) + (partitions == 1 ? " partition" : " partitions") + which +
           ": " + names + (partitions > kNamedMax ? ", ...\n" : "\n");
  }
};
using BrokerAndReason = std::pair<BrokerId, std::string_view>;

std::string_view Why(const MetadataImage& image, const PartitionImage& partition, BrokerId id,
                     bool fetches) {
  const auto broker = image.brokers().find(id);
  if (broker == image.brokers().end()) return "is not registered";
  if (broker->second.fenced) return "is fenced: it is down, or cannot reach the controllers";
  if (IsLost(partition, id)) return "has a store that is not writable";
  return fetches ? "is catching up" : kDoesNotFetch;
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
        missing[{replica, why}].Add(name, id);
      }
    }
  }
  return missing;
}

void MakeNotReady(Readiness& readiness) {
  if (readiness.ready) readiness.text.replace(0, kReady.size(), "not ready\n");
  readiness.ready = false;
}

}  // namespace

Readiness AmongOthers(Readiness readiness, const MetadataImage& image, BrokerId self,
                      const Standing& standing, const Fetches& fetches) {
  if (!standing.is_serving) {
    MakeNotReady(readiness);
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
    readiness.text += std::to_string(lost) + (is_one ? " partition is" : " partitions are") +
                      " failed over to other brokers: " + (is_one ? "its" : "their") +
                      " store is not writable\n";
  }
  for (const auto& [whose, missing] : OutOfSync(image, self, fetches)) {
    const auto& [id, why] = whose;
    readiness.text += "broker " + std::to_string(id.value()) + " " + std::string(why) +
                      ": not in the ISR of " + missing.Line(" led here");
  }
  return readiness;
}

Readiness AwaitCatchUp(Readiness readiness, const MetadataImage& image, BrokerId self,
                       const ReplicaCatchUp::Pending& pending, std::chrono::nanoseconds uptime,
                       const Fetches& fetches) {
  // Where only ready brokers can be reached, two leaders would wait for each other after a cold
  // start.
  const bool is_unreachable =
      !pending.empty() && uptime > kUnreachableMax &&
      std::ranges::any_of(OutOfSync(image, self, fetches),
                          [](const auto& entry) { return entry.first.second == kDoesNotFetch; });
  const auto runs = [&image](BrokerId id) { return IsUnfenced(image, id); };
  Missing behind, offline;
  for (const auto& [replica, state] : pending) {
    const PartitionImage* const partition = ReplicaCatchUp::Find(image, replica);
    if (partition == nullptr || std::ranges::count(partition->adding_replicas, self) > 0) continue;
    const std::string topic = image.FindTopic(replica.topic_id)->name;
    const bool is_blank = state == ReplicaCatchUp::State::kBlank;
    if (partition->leader >= BrokerId(0)) {
      behind.Add(topic, replica.partition);
      if (is_blank || !is_unreachable) MakeNotReady(readiness);
    } else if (state != ReplicaCatchUp::State::kBehind) {
      offline.Add(topic, replica.partition);
      if (is_blank && partition->replicas.size() > 1 &&
          std::ranges::all_of(partition->replicas, runs))
        MakeNotReady(readiness);
    }
  }
  if (behind.partitions > 0) readiness.text += "this broker is catching up on " + behind.Line();
  if (offline.partitions > 0) {
    readiness.text += "is the volume mounted? This broker lacks its records of " +
                      offline.Line(" without a leader");
  }
  return readiness;
}

}  // namespace gneiss::server
