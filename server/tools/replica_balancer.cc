// SPDX-License-Identifier: Apache-2.0
#include "server/tools/replica_balancer.h"

#include <array>
#include <cstdlib>
#include <optional>
#include <utility>

namespace gneiss::tools {
namespace {

using Entry = ReplicaLayout::Entry;

// Each move lowers the sum of squares of one goal and raises that of no earlier goal, so the search
// ends.
class ReplicaBalancer {
 public:
  ReplicaBalancer(ReplicaLayout& layout, std::span<Entry* const> movable)
      : layout_(layout), brokers_(layout.brokers()), movable_(movable) {
    std::int64_t count = 0;
    for (const auto& broker : brokers_) {
      if (!broker.state->takes_replicas()) continue;
      ++count;
      mean_weight_ += broker.weight;
      mean_replicas_ += broker.counts.replicas;
    }
    mean_weight_ /= std::max<std::int64_t>(count, 1);
    mean_replicas_ /= std::max<std::int64_t>(count, 1);
    tolerance_ = mean_weight_ / 20;
  }

  // Topics come before bytes here, since a share of every topic usually meets all goals at once.
  void Run() {
    for (const Reach reach : {Reach::kUpToMean, Reach::kAny}) {
      for (bool moved = true; moved;) {
        moved = false;
        for (const Goal goal : {Goal::kRacks, Goal::kTopics, Goal::kBytes, Goal::kCounts}) {
          for (std::size_t i = 0; i < movable_.size(); ++i) {
            // Large partitions even out bytes in the fewest moves, small ones counts most cheaply.
            Entry& entry = *movable_[goal == Goal::kCounts ? movable_.size() - 1 - i : i];
            while (Improve(entry, goal, reach)) moved = true;
          }
        }
      }
    }
  }

 private:
  enum class Goal { kRacks, kBytes, kCounts, kTopics };
  // Moves that take neither broker past the mean come first: others tend to need a second move.
  enum class Reach { kUpToMean, kAny };
  using Gain = std::array<std::int64_t, 3>;

  std::int64_t Imbalance(std::int64_t weight) const {
    const std::int64_t excess = std::abs(weight - mean_weight_) - tolerance_;
    return excess > 0 ? excess * excess : 0;
  }

  bool ApproachesMean(const Entry& entry, Goal goal, const ReplicaLayout::Broker& from,
                      const ReplicaLayout::Broker& to) const {
    if (goal == Goal::kBytes)
      return from.weight - entry.weight >= mean_weight_ && to.weight + entry.weight <= mean_weight_;
    return from.counts.replicas > mean_replicas_ && to.counts.replicas < mean_replicas_;
  }

  std::optional<Gain> GainOf(const Entry& entry, Goal goal, std::size_t from,
                             std::size_t to) const {
    const auto& source = brokers_[from];
    const auto& target = brokers_[to];
    const std::int64_t weight = source.weight - target.weight;
    const std::int64_t count = source.counts.replicas - target.counts.replicas;
    const std::int64_t topic = (*entry.topic)[from].replicas - (*entry.topic)[to].replicas;
    const auto bytes = [&] {
      return Imbalance(source.weight) - Imbalance(source.weight - entry.weight) +
             Imbalance(target.weight) - Imbalance(target.weight + entry.weight);
    };
    const auto racks = [&] {
      return layout_.InRackOf(entry, from, from) - layout_.InRackOf(entry, to, from);
    };
    switch (goal) {
      case Goal::kRacks:
        if (racks() > 0) return Gain{racks(), bytes(), count};
        break;
      case Goal::kBytes:
        // Not if the two brokers would merely trade places.
        if (weight - entry.weight > tolerance_ && bytes() > 0 && racks() >= 0)
          return Gain{weight, topic, count};
        break;
      case Goal::kCounts:
        if (count > 1 && bytes() >= 0 && racks() >= 0) return Gain{count, topic, weight};
        break;
      case Goal::kTopics:
        if (topic > 1 && count > 0 && bytes() >= 0 && racks() >= 0)
          return Gain{topic, bytes(), count};
        break;
    }
    return std::nullopt;
  }

  // Makes the best move of one of the partition's replicas, if there is any.
  bool Improve(Entry& entry, Goal goal, Reach reach) {
    std::optional<Gain> best;
    std::vector<std::size_t> replicas;
    const bool is_limited = reach == Reach::kUpToMean && goal != Goal::kRacks;
    for (const std::size_t from : entry.replicas) {
      if (goal == Goal::kRacks && layout_.InRackOf(entry, from, from) == 0) continue;
      for (std::size_t to = 0; to < brokers_.size(); ++to) {
        if (is_limited && !ApproachesMean(entry, goal, brokers_[from], brokers_[to])) continue;
        const std::optional<Gain> gain = GainOf(entry, goal, from, to);
        if (!gain || gain <= best || !layout_.CanTake(entry, to)) continue;
        best = gain;
        replicas = entry.replicas;
        std::ranges::replace(replicas, from, to);
      }
    }
    if (best) layout_.Assign(entry, std::move(replicas));
    return best.has_value();
  }

  ReplicaLayout& layout_;
  const std::vector<ReplicaLayout::Broker>& brokers_;
  std::span<Entry* const> movable_;
  std::int64_t mean_weight_ = 0;
  std::int64_t tolerance_ = 0;  // a broker this close to the mean weight is balanced
  std::int64_t mean_replicas_ = 0;
};

}  // namespace

void BalanceReplicas(ReplicaLayout& layout, std::span<Entry* const> movable) {
  ReplicaBalancer(layout, movable).Run();
}

void BalanceLeaders(ReplicaLayout& layout, std::span<Entry* const> movable) {
  for (bool changed = true; changed;) {
    changed = false;
    for (Entry* const entry : movable) {
      const auto other_leaders = [&](std::size_t index) {
        const auto& broker = layout.brokers()[index];
        const int own = index == entry->replicas.front() ? 1 : 0;
        return std::tuple(!broker.state->is_up(), entry->state->IsFaulty(broker.id),
                          HasReplica(entry->state->full, broker.id),
                          (*entry->topic)[index].leaders - own, broker.counts.leaders - own);
      };
      std::vector<std::size_t> replicas = entry->replicas;
      const auto best = std::ranges::min_element(replicas, {}, other_leaders);
      if (best == replicas.begin()) continue;
      std::iter_swap(replicas.begin(), best);
      layout.Assign(*entry, std::move(replicas));
      changed = true;
    }
  }
}

}  // namespace gneiss::tools
