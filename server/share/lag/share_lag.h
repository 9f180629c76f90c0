// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "server/coordinator/share/state/share_persister.h"

namespace gneiss::server {

class CopySource;
class MetadataSource;
class PartitionTable;
class PeerCalls;

struct ShareLagSources {
  MetadataSource& metadata;
  PartitionTable& partitions;
  SharePersister& persister;
  PeerCalls* peers;              // null on a standalone broker
  CopySource* copies = nullptr;  // null: caches and mirrors are measured by their local logs
};

// The start offset and the lag are -1 until the partition's leader has stored them.
struct ShareLag {
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  std::string error_message{};
  std::int64_t start_offset = -1;
  std::int32_t leader_epoch = 0;
  std::int64_t lag = -1;  // high watermark - start offset - completed deliveries
  std::int64_t high_watermark = -1;
};

// Asks the share coordinators for the state and the partitions' leaders for the high watermarks.
// `done` gets the results in the order of `keys`, on any thread, possibly before this returns.
void ReadShareLags(const ShareLagSources& sources, std::vector<SharePartitionKey> keys,
                   std::move_only_function<void(std::vector<ShareLag>)> done);

}  // namespace gneiss::server
