// SPDX-License-Identifier: Apache-2.0
#include "server/broker/damage_watch.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "engine/api/disk_health.h"

namespace gneiss::server {

DamageWatch::DamageWatch(engine::Engine& engine, std::chrono::nanoseconds delay,
                         std::function<void()> on_damage) {
  static constexpr int kIdleFactor = 200;
  worker_.Start([this, &engine, delay, report = std::move(on_damage)] {
    for (std::chrono::nanoseconds pause = delay; worker_.Sleep(pause);) {
      const TimePoint began = Clock::System().Now();
      if (const Status intact = engine::FindDamageForRestart(engine); !intact) {
        LOG(ERROR) << "restarting the broker to repair its data cause=\"" << intact.error().detail
                   << '"';
        return report();
      }
      pause = std::clamp<std::chrono::nanoseconds>(kIdleFactor * (Clock::System().Now() - began),
                                                   kInterval, std::chrono::hours(1));
    }
  });
}

}  // namespace gneiss::server
