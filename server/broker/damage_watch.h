// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>

#include "engine/api/engine.h"
#include "protocol/base/worker.h"

namespace gneiss::server {

// DamageWatch looks for damage that a running broker cannot repair and a starting one can. It takes
// half a percent of one thread's time at most. Threads: the owner's.
class DamageWatch {
 public:
  static constexpr std::chrono::seconds kInterval{2};

  // `on_damage` runs once at most, on the watch's thread, and not before `delay`.
  // REQUIRES: the watch is destroyed before the engine is closed.
  DamageWatch(engine::Engine& engine, std::chrono::nanoseconds delay,
              std::function<void()> on_damage);

 private:
  Worker worker_{"damage-watch"};
};

}  // namespace gneiss::server
