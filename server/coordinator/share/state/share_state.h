// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"
#include "protocol/error_codes.h"

namespace gneiss::server {

struct SharePartitionKey {
  std::string group_id;
  Uuid topic_id;
  PartitionId partition;

  auto operator<=>(const SharePartitionKey&) const = default;

  // "group:topicId:partition": the key of FindCoordinator, whose hash selects the coordinator.
  std::string ToString() const;
  static std::optional<SharePartitionKey> Parse(std::string_view text);
};

// Consecutive offsets, both ends included, with the same state and delivery count.
struct ShareStateBatch {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  std::int8_t delivery_state = 0;  // 0 Available, 2 Acknowledged, 3 Archiving, 4 Archived
  std::int16_t delivery_count = 0;

  bool operator==(const ShareStateBatch&) const = default;
};

// The durable state of a share partition, or a change to it. -1 means "not set".
struct ShareState {
  std::int32_t state_epoch = 0;
  std::int32_t leader_epoch = 0;
  std::int64_t start_offset = -1;
  std::int32_t delivery_complete_count = -1;
  std::vector<ShareStateBatch> batches = {};  // in results: ascending, without overlaps

  // Extensions, which Kafka's brokers neither send nor store (docs/decisions/0045).
  std::int32_t log_epoch = -1;    // the offsets are those of the log in this leader epoch
  std::int64_t state_id = -1;     // differs with each initialization; fences writes
  std::int64_t truncate_at = -1;  // of a write with a new log_epoch: drop the state from here on
  bool if_absent = false;         // of an initialization: keep a state that exists

  bool operator==(const ShareState&) const = default;
};

// APIs 83 to 87, and the fields of ShareState that each takes and returns.
enum class ShareStateOperation : std::uint8_t {
  kInitialize,   // takes state_epoch and start_offset
  kRead,         // takes leader_epoch; returns state_epoch, start_offset and batches
  kWrite,        // takes all
  kDelete,       // takes none
  kReadSummary,  // takes none; returns all but batches
};

struct ShareStateRequest {
  ShareStateOperation operation;
  SharePartitionKey key;
  ShareState state = {};
};

struct ShareStateResult {
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  std::string error_message = {};
  ShareState state = {};
};

// Copies batches between ShareStateBatch and the equivalent types of the generated messages.
template <class From, class To>
void CopyStateBatches(const std::vector<From>& from, std::vector<To>& to) {
  to.reserve(from.size());
  for (const From& batch : from) {
    to.push_back(
        {batch.first_offset, batch.last_offset, batch.delivery_state, batch.delivery_count});
  }
}

}  // namespace gneiss::server
