// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/coordinator/runtime/state_memory.h"
#include "server/coordinator/share/state/share_state_records.h"

namespace gneiss::server {

// Per share partition, so that a snapshot fits into the default message.max.bytes.
inline constexpr std::size_t kShareStateBatchesMax = 36'000;

// ShareStateTable is the pure state machine of one partition of __share_group_state. Requests stage
// changes and their records; the owner appends the records as one batch, then commits or aborts.
// Threads: one at a time.
class ShareStateTable {
 public:
  ShareStateTable() = default;
  explicit ShareStateTable(StoredShareStates states);

  // What they count against the memory limit.
  static std::size_t BytesOf(const StoredShareStates& states);

  // The result reflects all staged changes, so it is valid only after Commit.
  ShareStateResult Stage(const ShareStateRequest& request, TimestampMs now);
  // Rewrites the state unchanged, which makes its earlier records redundant.
  ShareStateResult StageSnapshot(const SharePartitionKey& key, TimestampMs now);

  std::size_t staged_bytes() const { return staged_bytes_; }
  std::vector<CoordinatorRecord> TakeRecords();
  void Commit(Offset base_offset);
  void Abort();

  const StoredShareStates& committed() const { return committed_; }

 private:
  const StoredShareState* Find(const SharePartitionKey& key) const;
  ShareStateResult Initialize(const ShareStateRequest& request, const StoredShareState* stored,
                              TimestampMs now);
  ShareStateResult Read(const ShareStateRequest& request, const StoredShareState& stored);
  ShareStateResult Write(const ShareStateRequest& request, StoredShareState next, TimestampMs now);
  ShareStateResult PutSnapshot(const SharePartitionKey& key, StoredShareState next,
                               TimestampMs now);
  ShareStateResult PutUpdate(const SharePartitionKey& key, StoredShareState next,
                             const std::vector<ShareStateBatch>& batches);
  ShareStateResult Put(const SharePartitionKey& key, std::optional<StoredShareState> next,
                       Result<CoordinatorRecord> record);

  StoredShareStates committed_;
  std::map<SharePartitionKey, std::optional<StoredShareState>> staged_;  // none: deleted
  std::vector<CoordinatorRecord> records_;
  std::size_t staged_bytes_ = 0;
  std::int64_t last_state_id_ = 0;
  StateCharge<StateKind::kSharePartitions> charge_;  // of committed_
};

}  // namespace gneiss::server
