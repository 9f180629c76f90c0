// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/share/state/share_state_table.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "server/coordinator/share/state/state_merge.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;

constexpr std::size_t kEncodedStateBatchBytes = 20;

ShareStateResult CheckEpoch(const char* name, std::int32_t epoch, std::int32_t stored,
                            ErrorCode fenced) {
  if (epoch < 0) return {ErrorCode::kInvalidRequest, std::string(name) + " is negative."};
  if (epoch >= stored) return {};
  return {fenced, std::string(name) + " is below " + std::to_string(stored) + "."};
}

ShareStateResult CheckStateEpoch(const ShareState& requested, const ShareState& stored) {
  return CheckEpoch("The state epoch", requested.state_epoch, stored.state_epoch,
                    ErrorCode::kFencedStateEpoch);
}

std::size_t ShareStateBytes(const SharePartitionKey& key, const StoredShareState& stored) {
  constexpr std::size_t kNodeBytes = 64;
  return kNodeBytes + sizeof key + sizeof stored + 2 * key.group_id.size() +
         stored.state.batches.size() * sizeof(ShareStateBatch);
}

}  // namespace

ShareStateTable::ShareStateTable(StoredShareStates states) : committed_(std::move(states)) {
  charge_.Set(BytesOf(committed_));
}

std::size_t ShareStateTable::BytesOf(const StoredShareStates& states) {
  std::size_t bytes = 0;
  for (const auto& [key, stored] : states) bytes += ShareStateBytes(key, stored);
  return bytes;
}

ShareStateResult ShareStateTable::Stage(const ShareStateRequest& request, TimestampMs now) {
  const StoredShareState* const stored = Find(request.key);
  switch (request.operation) {
    case ShareStateOperation::kInitialize:
      return Initialize(request, stored, now);
    case ShareStateOperation::kDelete:
      if (stored == nullptr) return {};
      return Put(request.key, std::nullopt, EncodeShareStateTombstone(request.key));
    case ShareStateOperation::kReadSummary:
      if (stored == nullptr) return {};
      return {.state = {stored->state.state_epoch,
                        stored->state.leader_epoch,
                        stored->state.start_offset,
                        stored->state.delivery_complete_count,
                        {},
                        stored->state.log_epoch,
                        stored->state.state_id}};
    case ShareStateOperation::kRead:
    case ShareStateOperation::kWrite:
      break;
  }
  if (stored == nullptr) {
    return {ErrorCode::kInvalidRequest, "The share partition is not initialized."};
  }
  ShareStateResult checked = CheckEpoch("The leader epoch", request.state.leader_epoch,
                                        stored->state.leader_epoch, ErrorCode::kFencedLeaderEpoch);
  if (checked.error != ErrorCode::kNone) return checked;
  return request.operation == ShareStateOperation::kRead ? Read(request, *stored)
                                                         : Write(request, *stored, now);
}

ShareStateResult ShareStateTable::StageSnapshot(const SharePartitionKey& key, TimestampMs now) {
  const StoredShareState* const stored = Find(key);
  return stored == nullptr ? ShareStateResult() : PutSnapshot(key, *stored, now);
}

std::vector<CoordinatorRecord> ShareStateTable::TakeRecords() {
  staged_bytes_ = 0;
  return std::exchange(records_, {});
}

void ShareStateTable::Commit(Offset base_offset) {
  for (auto& [key, next] : staged_) {
    const auto before = committed_.find(key);
    charge_.Set(charge_.bytes() + (next ? ShareStateBytes(key, *next) : 0) -
                (before != committed_.end() ? ShareStateBytes(key, before->second) : 0));
    if (!next) {
      committed_.erase(key);
      continue;
    }
    if (next->snapshot_offset == kNoOffset) next->snapshot_offset = base_offset;
    committed_.insert_or_assign(key, std::move(*next));
  }
  staged_.clear();
}

void ShareStateTable::Abort() { staged_.clear(); }

const StoredShareState* ShareStateTable::Find(const SharePartitionKey& key) const {
  if (const auto staged = staged_.find(key); staged != staged_.end()) {
    const std::optional<StoredShareState>& next = staged->second;
    return next ? &*next : nullptr;
  }
  const auto found = committed_.find(key);
  return found == committed_.end() ? nullptr : &found->second;
}

ShareStateResult ShareStateTable::Initialize(const ShareStateRequest& request,
                                             const StoredShareState* stored, TimestampMs now) {
  if (request.state.if_absent && stored != nullptr) return {};
  if (stored == nullptr &&
      !AdmitState(StateKind::kSharePartitions, StateGrowth::kExistingGroup, request.key.group_id)) {
    return {ErrorCode::kPolicyViolation, kStateLimitMessage};
  }
  StoredShareState next = stored != nullptr ? *stored : StoredShareState();
  ShareStateResult checked = CheckStateEpoch(request.state, next.state);
  if (checked.error != ErrorCode::kNone) return checked;
  const std::int64_t start_offset = std::max<std::int64_t>(request.state.start_offset, -1);
  last_state_id_ = std::max(now, last_state_id_ + 1);
  next.state = {.state_epoch = request.state.state_epoch,
                .leader_epoch = next.state.leader_epoch,  // former leaders stay fenced
                .start_offset = start_offset,
                .delivery_complete_count = start_offset < 0 ? -1 : 0,
                .log_epoch = request.state.log_epoch,
                .state_id = last_state_id_};
  return PutSnapshot(request.key, std::move(next), now);
}

// Only a read raises the leader epoch, and thereby fences the previous leader.
ShareStateResult ShareStateTable::Read(const ShareStateRequest& request,
                                       const StoredShareState& stored) {
  if (request.state.leader_epoch == stored.state.leader_epoch) return {.state = stored.state};
  StoredShareState next = stored;
  next.state.leader_epoch = request.state.leader_epoch;
  ShareStateResult result = PutUpdate(request.key, next, {});
  result.state = std::move(next.state);
  return result;
}

ShareStateResult ShareStateTable::Write(const ShareStateRequest& request, StoredShareState next,
                                        TimestampMs now) {
  const ShareState& update = request.state;
  ShareStateResult checked = CheckStateEpoch(update, next.state);
  if (checked.error != ErrorCode::kNone) return checked;
  if (update.state_id >= 0 && update.state_id != next.state.state_id) {
    return {ErrorCode::kFencedStateEpoch, "The share partition was initialized again."};
  }
  const bool truncates = update.truncate_at >= 0 && update.log_epoch != next.state.log_epoch;
  if (truncates) TruncateShareState(next.state, update.truncate_at);
  next.state.log_epoch = update.log_epoch;
  if (update.batches.size() <= kShareStateBatchesMax) MergeShareState(next.state, update);
  if (std::max(update.batches.size(), next.state.batches.size()) > kShareStateBatchesMax) {
    return {ErrorCode::kInvalidRequest, "A share partition can have at most " +
                                            std::to_string(kShareStateBatchesMax) +
                                            " state batches."};
  }
  // A snapshot is due when the updates outweigh it. It also keeps invalid batches out of the log.
  if (!truncates &&
      next.update_bytes + update.batches.size() * kEncodedStateBatchBytes <
          next.state.batches.size() * kEncodedStateBatchBytes &&
      std::ranges::all_of(update.batches, HasValidOffsets)) {
    return PutUpdate(request.key, std::move(next), update.batches);
  }
  return PutSnapshot(request.key, std::move(next), now);
}

ShareStateResult ShareStateTable::PutSnapshot(const SharePartitionKey& key, StoredShareState next,
                                              TimestampMs now) {
  const bool wraps = next.snapshot_epoch == std::numeric_limits<std::int32_t>::max();
  next.snapshot_epoch = wraps ? 0 : next.snapshot_epoch + 1;
  next.snapshot_offset = kNoOffset;
  next.update_bytes = 0;
  Result<CoordinatorRecord> record = EncodeShareSnapshot(key, next, now);
  return Put(key, std::move(next), std::move(record));
}

ShareStateResult ShareStateTable::PutUpdate(const SharePartitionKey& key, StoredShareState next,
                                            const std::vector<ShareStateBatch>& batches) {
  Result<CoordinatorRecord> record = EncodeShareUpdate(key, next, batches);
  if (record) next.update_bytes += record->size() - record->key.size();
  return Put(key, std::move(next), std::move(record));
}

ShareStateResult ShareStateTable::Put(const SharePartitionKey& key,
                                      std::optional<StoredShareState> next,
                                      Result<CoordinatorRecord> record) {
  if (!record) return {ErrorCode::kInvalidRequest, record.error().detail};
  staged_bytes_ += record->size();
  records_.push_back(std::move(*record));
  staged_.insert_or_assign(key, std::move(next));
  return {};
}

}  // namespace gneiss::server
