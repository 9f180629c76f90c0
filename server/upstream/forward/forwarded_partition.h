// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/backoff.h"
#include "server/replica/partitions/partition_table.h"
#include "server/upstream/forward/forward_state.h"
#include "server/upstream/offsets/offsets_client.h"

namespace gneiss::server {

inline constexpr std::chrono::seconds kStoppedRetryInterval{10};

// Why a partition needs an operator. See UpstreamMetrics::SetStopped.
struct ForwardStop {
  std::string reason;
  std::string advice;
};

// A partition that this broker forwards in one leader epoch. Threads: one at a time.
struct ForwardedPartition {
  const ForwardCursor& cursor() const { return state->cursor(); }
  bool HasWork() const;
  bool NeedsCommit() const;
  void BackOff(TimePoint now);
  void Stop(ForwardStop why, TimePoint now);

  PartitionPtr local;
  std::optional<ForwardState> state{};
  bool is_loaded = false;  // `state` is set, and `serial` is believed to be the stored one
  std::int64_t serial = 0;
  std::optional<ForwardCursor> committed{};
  Offset synced_end{0};

  TimePoint served_at{};
  TimePoint retry_at{};
  Backoff backoff{std::chrono::milliseconds(100), std::chrono::seconds(2)};
  bool has_more = false;  // its next round need not wait for records to accumulate
  std::optional<ForwardStop> stop{};
  int lost_sends = 0;  // of large batches in a row, at the cursor offset `lost_at`
  Offset lost_at = kNoOffset;
  std::size_t accepted_bytes_max = 0;        // of the batches that upstream has acknowledged
  std::size_t upstream_partition_count = 0;  // as last compared with the local one
};
using ForwardedPartitions = std::vector<ForwardedPartition*>;

// Reads the cursors, and adopts those that somebody else has committed. Blocks.
Status LoadForwardCursors(OffsetsClient& offsets, const ForwardedPartitions& partitions);
// Makes the records durable, and then the cursors that refer to them. A partition for which that
// fails is no longer loaded. Blocks.
void CommitForwardCursors(OffsetsClient& offsets, const ForwardedPartitions& partitions,
                          TimePoint now);

}  // namespace gneiss::server
