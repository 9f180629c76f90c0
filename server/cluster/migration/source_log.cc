// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/migration/source_log.h"

#include <cstdint>
#include <limits>
#include <system_error>

#include "engine/api/quorum_store.h"
#include "server/cluster/member/metadata_batches.h"
#include "server/cluster/raft/offline_store.h"
#include "server/metadata/metadata_fold.h"

namespace gneiss::server {

Result<std::optional<SourceLog>> ReadVoterLog(const std::filesystem::path& metadata_dir) {
  const std::filesystem::path directory = metadata_dir / engine::kQuorumDirectory;
  std::error_code error;
  if (!std::filesystem::exists(directory, error) && !error) return std::nullopt;
  GNEISS_ASSIGN_OR_RETURN(const std::optional<StoredQuorum> stored,
                          ReadQuorumStore(*engine::MakeQuorumStore(directory)));
  if (!stored) return std::nullopt;
  SourceLog log{.cluster_id = stored->cluster_id,
                .node_id = stored->node_id,
                .last_epoch = stored->snapshot.epoch,
                .end_offset = stored->snapshot.end_offset,
                .epoch_ends = stored->epoch_ends,
                .voters = {stored->voters.begin(), stored->voters.end()}};
  constexpr Offset kAll(std::numeric_limits<std::int64_t>::max());
  MetadataFold fold;
  GNEISS_RETURN_IF_ERROR(ApplyBatches(stored->snapshot.data.view(), kAll, fold, nullptr));
  for (const RaftBatch& batch : stored->batches) {
    GNEISS_RETURN_IF_ERROR(ApplyBatches(batch.data.view(), kAll, fold, nullptr));
    log.last_epoch = batch.epoch;
    log.end_offset = batch.end_offset;
  }
  log.image = fold.Publish();
  return log;
}

}  // namespace gneiss::server
