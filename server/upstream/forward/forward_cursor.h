// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"

namespace gneiss::server {

// Local offsets from the cursor's up to `end`. Markers and aborted records are not counted.
struct ForwardRange {
  Offset end = kNoOffset;
  std::int32_t records = 0;

  bool empty() const { return records == 0; }
  bool operator==(const ForwardRange&) const = default;
};

// What the next leader must know to continue forwarding a partition.
struct ForwardCursor {
  Offset offset{0};  // everything below has arrived upstream or is counted as dropped
  ProducerId producer_id = kNoProducerId;
  std::int32_t sequence = 0;  // of the first record at or after `offset`
  ForwardRange pending{};     // the records that have sequence numbers, and may have been sent
  ForwardRange batch{};       // the prefix of `pending` that is sent as one batch
  Offset floor = kNoOffset;   // no pending record is below this upstream offset
  Uuid upstream_topic_id{};
  PartitionId upstream_partition{-1};
  std::int64_t dropped = 0;
  std::int64_t doubtful = 0;
  std::int32_t pending_doubtful = 0;  // the first so many pending records are in `doubtful`

  bool operator==(const ForwardCursor&) const = default;
};

// The metadata of the committed offset: all fields but `offset`, as key=value. ON DISK.
std::string FormatForwardCursor(const ForwardCursor& cursor);
// Ignores unknown keys. Nothing if a field is missing or impossible.
std::optional<ForwardCursor> ParseForwardCursor(Offset offset, std::string_view text);

}  // namespace gneiss::server
