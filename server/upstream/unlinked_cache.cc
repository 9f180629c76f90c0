// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/unlinked_cache.h"

#include <glog/logging.h>

#include "server/coordinator/group/group_coordinator.h"
#include "server/coordinator/group/offsets/upstream_group.h"
#include "server/net/dispatch/broker.h"
#include "server/upstream/mirror/mirror_checkpoints.h"

namespace gneiss::server {

bool IsUnlinkedCache(const Broker& broker, const Partition& partition) {
  return partition.config->link.mode == UpstreamMode::kCache && broker.upstream() == nullptr;
}

CopyStatus StatusOfUnlinkedCache(const Broker& broker, const Partition& cache) {
  CopyGaps gaps;
  if (broker.groups().PartitionOf(kUpstreamGroup)) {
    const FetchedOffsets fetched = broker.groups().FetchOffsets(kUpstreamGroup, {cache.tp});
    gaps.is_behind = fetched.error != ErrorCode::kNone;
    for (const FetchedOffset& one : fetched.offsets) {
      const auto cursor = one.offset ? ParseCursorMetadata(one.offset->metadata) : std::nullopt;
      if (cursor) gaps = ParseCheckpoint(cursor->state).gaps;
    }
  }
  const engine::LogOffsets log = cache.log->offsets();
  const CopyStatus status{
      .is_behind = log.log_end == Offset(0) ? !gaps.is_upstream_empty : gaps.is_behind,
      .is_partial = log.log_start > gaps.upstream_start};
  if (status.is_behind || status.is_partial) {
    LOG_EVERY_T(WARNING, 60) << "upstream: clients wait for records that a cache may lack, but "
                                "this broker has no upstream; restart it with --upstream, or set "
                                "gneiss.upstream=none to serve what is here partition="
                             << cache.tp;
  }
  return status;
}

}  // namespace gneiss::server
