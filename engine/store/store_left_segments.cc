// SPDX-License-Identifier: Apache-2.0
// How a Store ingests the segments of an earlier process, without opening their partitions.
#include <utility>
#include <vector>

#include "engine/database/partition_reader.h"
#include "engine/state/holes.h"
#include "engine/store/segment_recovery.h"
#include "engine/store/store.h"

namespace gneiss::engine {

Status Store::IngestIntactSegments(Replication replication, const EndedAt& ended_at) {
  constexpr std::size_t kRecoveredMax = 64;  // each has its index in memory
  std::vector<std::shared_ptr<Family>> recovered;
  Status all;
  for (const format::PartitionRef& ref : Partitions()) {
    const std::shared_ptr<Family> family = FindFamily(ref);
    if (segments_->Left(family->id()).empty()) continue;
    const Status intact = RecoverIntactSegments(ref, family, replication, ended_at(ref));
    if (intact) recovered.push_back(family);
    if (!intact && all)
      all = Fail(intact.error().code, family->name() + ": " + intact.error().detail);
    if (recovered.size() == kRecoveredMax) {
      GNEISS_RETURN_IF_ERROR(sealer_->BringBack(std::exchange(recovered, {})));
    }
  }
  GNEISS_RETURN_IF_ERROR(sealer_->BringBack(std::move(recovered)));
  return all;
}

// LogRecovery treats a loss in segments differently, so it has to find them still there.
Status Store::RecoverIntactSegments(const format::PartitionRef& ref,
                                    const std::shared_ptr<Family>& family, Replication replication,
                                    Offset ended_at) {
  Status lost = Fail(Errc::kCorrupt, "records are lost");
  family->segments().SetOwner(ref);
  GNEISS_RETURN_IF_ERROR(engine::RecoverSegments(
      segments_, *state_, ref, family, options_.clock->WallMs(), replication,
      [&lost](const SegmentFile&, Offset) { return lost; }, /*keeps_gaps=*/false));
  const auto segments = family->segments().segments();
  const bool has_segments = segments != nullptr && !segments->empty();
  GNEISS_ASSIGN_OR_RETURN(const Offset end, has_segments ? Result<Offset>(segments->back()->end())
                                                         : EndInRocks(*family));
  GNEISS_ASSIGN_OR_RETURN(const auto damage, ReadDamageNote(*state_, family->name()));
  return damage || end < ended_at ? lost : Status();
}

}  // namespace gneiss::engine
