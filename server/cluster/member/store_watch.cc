// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/store_watch.h"

#include <chrono>

namespace gneiss::server {
namespace {

using engine::StoreHealth;

// Retention or somebody's clearing up may make room sooner.
constexpr std::chrono::seconds kFullMin{5};
constexpr std::chrono::milliseconds kFullReminder{400};

}  // namespace

void StallWatch::Update(std::chrono::nanoseconds stall, std::chrono::nanoseconds timeout,
                        TimePoint now) {
  if (stall >= timeout / 2) slow_at_ = now;
  if (stall >= timeout) {
    fitness_ = StoreFitness::kHung;
  } else if (fitness_ != StoreFitness::kFit) {
    fitness_ = now - slow_at_ < timeout ? StoreFitness::kRecovering : StoreFitness::kFit;
  }
}

void StoreWatch::Look(std::span<const StoreHealth> healths, TimePoint now) {
  stores_.resize(healths.size());
  for (std::size_t i = 0; i < healths.size(); ++i) {
    Store& store = stores_[i];
    if (store.health != healths[i]) {
      store.health = healths[i];
      store.since = now;
    }
    StoreFitness fitness = StoreFitness::kFit;
    if (store.health == StoreHealth::kFailed || store.health == StoreHealth::kOffline) {
      fitness = StoreFitness::kFailed;
    } else if (store.health == StoreHealth::kDiskFull && now - store.since >= kFullMin) {
      fitness = StoreFitness::kFull;
    }
    const bool is_due = fitness == StoreFitness::kFull && now - store.counted_at >= kFullReminder;
    if (store.fitness == fitness && !is_due) continue;
    store.fitness = fitness;
    store.counted_at = now;
    ++changes_;
  }
}

StoreFitness StoreWatch::FitnessOf(std::size_t store) const {
  return store < stores_.size() ? stores_[store].fitness : StoreFitness::kFit;
}

}  // namespace gneiss::server
