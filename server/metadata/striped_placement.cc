// SPDX-License-Identifier: Apache-2.0
#include "server/metadata/striped_placement.h"

#include <algorithm>
#include <map>
#include <random>
#include <utility>

namespace gneiss::server {
namespace {

struct PlacementRack {
  std::vector<std::int32_t> unfenced;
  std::vector<std::int32_t> fenced;

  // The broker for the replica number `depth` in this rack, with both lists rotated by `turn`.
  std::optional<std::int32_t> At(std::size_t depth, std::size_t turn) const {
    if (depth < unfenced.size()) return unfenced[(depth + turn) % unfenced.size()];
    if (depth < unfenced.size() + fenced.size()) return fenced[(depth + turn) % fenced.size()];
    return std::nullopt;
  }
};

// One stripe has as many partitions as there are unfenced brokers. With racks of equal size, each
// broker leads one partition of a stripe, and all get equally many replicas.
class Stripe {
 public:
  explicit Stripe(std::span<const UsableBroker> brokers) {
    std::map<std::optional<std::string>, PlacementRack> by_name;
    for (const UsableBroker& broker : brokers) {
      PlacementRack& rack = by_name[broker.rack];
      (broker.fenced ? rack.fenced : rack.unfenced).push_back(broker.id);
    }
    for (auto& [name, rack] : by_name) {
      length_ += rack.unfenced.size();
      (rack.unfenced.empty() ? fenced_racks_ : live_racks_).push_back(std::move(rack));
    }
  }

  std::size_t length() const { return length_; }

  // So that the partitions of a failed leader do not all move to the same follower.
  void Shuffle(std::mt19937_64& random) {
    for (auto* racks : {&live_racks_, &fenced_racks_}) {
      std::ranges::shuffle(*racks, random);
      for (PlacementRack& rack : *racks) {
        std::ranges::shuffle(rack.unfenced, random);
        std::ranges::shuffle(rack.fenced, random);
      }
    }
  }

  std::vector<std::int32_t> Place(std::size_t index, std::size_t replication_factor) const {
    const std::size_t turn = index / live_racks_.size();
    std::vector<std::int32_t> replicas;
    for (std::size_t depth = 0; replicas.size() < replication_factor; ++depth) {
      for (const auto* racks : {&live_racks_, &fenced_racks_}) {
        for (std::size_t i = 0; i < racks->size() && replicas.size() < replication_factor; ++i) {
          const PlacementRack& rack = (*racks)[(index + i) % racks->size()];
          if (const auto broker = rack.At(depth, turn)) replicas.push_back(*broker);
        }
      }
    }
    return replicas;
  }

 private:
  std::vector<PlacementRack> live_racks_;
  std::vector<PlacementRack> fenced_racks_;  // without an unfenced broker
  std::size_t length_ = 0;
};

}  // namespace

std::vector<std::vector<std::int32_t>> PlaceStriped(std::span<const UsableBroker> brokers,
                                                    std::size_t partitions,
                                                    std::size_t replication_factor,
                                                    std::uint64_t seed) {
  std::mt19937_64 random(seed);
  Stripe stripe(brokers);
  std::vector<std::vector<std::int32_t>> placed;
  placed.reserve(partitions);
  while (placed.size() < partitions) {
    stripe.Shuffle(random);
    for (std::size_t i = 0; i < stripe.length() && placed.size() < partitions; ++i) {
      placed.push_back(stripe.Place(i, replication_factor));
    }
  }
  return placed;
}

}  // namespace gneiss::server
