// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <vector>

#include "protocol/base/mutex.h"
#include "server/upstream/proxy/offset_lookups.h"
#include "server/upstream/proxy/pass_through.h"
#include "server/upstream/proxy/position_copier.h"
#include "server/upstream/proxy/proxy_parts.h"

namespace gneiss::server {

// Proxy is what the clients of caches and mirrors need from upstream, other than records: writes,
// offsets, and the positions of their groups. Threads: any; only Stop blocks.
class Proxy {
 public:
  explicit Proxy(ProxyParts parts);

  void Start() { positions_.Start(); }
  // REQUIRES: the client was stopped.
  void Stop();
  void SetLedPartitions(const std::vector<PartitionPtr>& led);

  PassThrough& writes() { return writes_; }
  OffsetLookups& lookups() { return lookups_; }
  PositionCopier& positions() { return positions_; }
  CopyProgress ProgressOf(const Partition& copy) const { return parts_.progress_of(copy); }

  // While the result lives, `wake` runs whenever a linked partition or upstream's metadata may have
  // changed. It must not block.
  [[nodiscard]] std::shared_ptr<void> WatchChanges(std::function<void()> wake) EXCLUDES(mutex_);

 private:
  void WakeWatchers() EXCLUDES(mutex_);

  const ProxyParts parts_;
  PassThrough writes_{parts_};
  OffsetLookups lookups_{parts_};
  PositionCopier positions_{parts_};
  Mutex mutex_;
  std::list<std::function<void()>> watchers_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
