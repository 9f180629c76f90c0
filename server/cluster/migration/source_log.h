// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/cluster/raft/raft_types.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// The replayed metadata log of a stopped node. It includes the batches above the high watermark,
// which the leader may have committed.
struct SourceLog {
  std::string cluster_id{};
  BrokerId node_id{-1};
  MetadataImagePtr image{};  // without an open metadata transaction
  LeaderEpoch last_epoch{0};
  Offset end_offset{0};
  std::vector<RaftEpochEnd> epoch_ends{};
  std::set<BrokerId> voters{};
  LeaderEpoch clock_epoch{0};  // by which a checkpoint was advanced; see ReadBrokerLog
  bool is_copy = false;        // of a snapshot, whose original may still own a bucket
};

// Reads the quorum store in `metadata_dir`. Nothing if there is none, or it has no log.
Result<std::optional<SourceLog>> ReadVoterLog(const std::filesystem::path& metadata_dir);

}  // namespace gneiss::server
