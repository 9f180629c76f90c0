// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/proxy.h"

#include <utility>

#include "server/upstream/client/upstream_client.h"

namespace gneiss::server {

Proxy::Proxy(ProxyParts parts) : parts_(std::move(parts)) {
  parts_.client.Subscribe([this] { WakeWatchers(); });
}

void Proxy::Stop() {
  writes_.Stop();
  lookups_.Stop();
  positions_.Stop();
}

void Proxy::SetLedPartitions(const std::vector<PartitionPtr>& led) {
  positions_.SetLedPartitions(led);
  writes_.promotions().SetLedPartitions(led);
  WakeWatchers();
}

std::shared_ptr<void> Proxy::WatchChanges(std::function<void()> wake) {
  std::list<std::function<void()>>::iterator watcher;
  {
    const MutexLock lock(mutex_);
    watcher = watchers_.insert(watchers_.end(), std::move(wake));
  }
  return {nullptr, [this, watcher](void*) {
            const MutexLock lock(mutex_);
            watchers_.erase(watcher);
          }};
}

void Proxy::WakeWatchers() {
  const MutexLock lock(mutex_);
  for (const auto& wake : watchers_) wake();
}

}  // namespace gneiss::server
