// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>

#include "protocol/base/clock.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

class OffsetsClient;
class UpstreamClient;

// What the fetcher knows of a cache or mirror partition that this broker leads.
struct CopyProgress {
  bool is_stopped = false;
  Offset upstream_end = kNoOffset;  // its high watermark, as last seen
  std::optional<TimePoint> behind_since{};
};

// What the classes of this folder work with. All of it outlives them. The functions do not block,
// and may be called on any thread.
struct ProxyParts {
  UpstreamClient& client;
  OffsetsClient& offsets;
  const PartitionTable& partitions;
  std::function<CopyProgress(const Partition&)> progress_of;
};

}  // namespace gneiss::server
