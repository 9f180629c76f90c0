// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/runtime/deferred_loads.h"

#include <utility>

#include "server/coordinator/runtime/state_memory.h"

namespace gneiss::server {

bool DeferredLoads::Add(Load load) {
  const MutexLock lock(mutex_);
  waiting_.push_back({std::move(load)});
  return !std::exchange(is_scheduled_, true);
}

bool DeferredLoads::Retry(TimePoint now) {
  std::list<Waiting> waiting;
  {
    const MutexLock lock(mutex_);
    waiting.swap(waiting_);
  }
  waiting.remove_if([now](Waiting& one) {
    const bool has_more_room = StateBytes() + LoadedStateBytesMax() / 100 < one.state_bytes;
    if (!has_more_room && now < one.due && one.load.is_loading()) return false;
    if (one.load.attempt()) return true;
    one.state_bytes = StateBytes();
    one.due = now + one.backoff.Next();
    return false;
  });
  const MutexLock lock(mutex_);
  waiting_.splice(waiting_.begin(), waiting);
  is_scheduled_ = !waiting_.empty();
  return is_scheduled_;
}

}  // namespace gneiss::server
