// SPDX-License-Identifier: Apache-2.0
#include <chrono>

#include "protocol/base/clock.h"
#include "protocol/error_codes.h"
#include "server/base/internal_topic_names.h"
#include "server/net/client/calls/find_coordinator.h"
#include "server/net/client/calls/offset_commit.h"
#include "server/net/client/retry.h"
#include "server/replica/partitions/partition_table.h"
#include "server/seed/apply.h"

namespace gneiss::seed {
namespace {

constexpr std::chrono::seconds kCoordinatorLoadTimeout{60};
constexpr Backoff kCoordinatorLoadBackoff(std::chrono::milliseconds(1),
                                          std::chrono::milliseconds(2));

Result<std::int64_t> ResolveOffset(const CommittedOffset& entry, std::int32_t index,
                                   const Target& target) {
  const auto partition = target.broker.partitions().Find(entry.topic, PartitionId(index));
  const std::string name = entry.topic + "-" + std::to_string(index);
  if (partition == nullptr) return entry.source.Refuse("partition", name + " is offline");
  const engine::LogOffsets log = partition->log->offsets();
  if (entry.offset == CommittedOffset::kEarliest) return log.log_start.value();
  if (entry.offset == CommittedOffset::kLatest) return log.log_end.value();
  if (entry.offset <= log.log_end.value()) return entry.offset;
  return entry.source.Refuse("offset", "the log end offset of " + name + " is " +
                                           std::to_string(log.log_end.value()) + ", found " +
                                           std::to_string(entry.offset));
}

Status CommitOffset(const CommittedOffset& entry, std::int32_t index, const Target& target) {
  using enum protocol::ErrorCode;
  GNEISS_ASSIGN_OR_RETURN(const std::int64_t offset, ResolveOffset(entry, index, target));
  const client::OffsetCommit call{
      entry.group,
      {{{entry.topic, PartitionId(index)}, Offset(offset), kNoLeaderEpoch, entry.metadata}}};
  // A standalone broker has no other coordinator to fail over to.
  const client::RetryPolicy policy{kCoordinatorLoadTimeout, kCoordinatorLoadBackoff, [](auto code) {
                                     return IsRetriable(code) && code != kCoordinatorNotAvailable;
                                   }};
  GNEISS_ASSIGN_OR_RETURN(const auto reply,
                          client::Retry(policy, [&] { return target.client.ToSelf().Call(call); }));
  const protocol::ErrorCode code = client::FirstError(reply);
  if (code == kNone) return {};
  if (code == kUnknownMemberId)
    return entry.source.Refuse("group", "it has members in the snapshot");
  return entry.source.Refuse(code == kOffsetMetadataTooLarge ? "metadata" : "group",
                             ToString(code));
}

// As for a client, the first FindCoordinator creates it.
Status CreateOffsetsTopic(const CommittedOffset& entry, const Target& target) {
  GNEISS_RETURN_IF_ERROR(target.client.ToSelf().Call(client::FindCoordinator{entry.group}));
  GNEISS_RETURN_IF_ERROR(PartitionCount(target, entry.source, server::kOffsetsTopic, {}));
  return {};
}

}  // namespace

Status CommitOffsets(const Seed& seed, const Target& target) {
  if (seed.offsets.empty()) return {};
  GNEISS_RETURN_IF_ERROR(CreateOffsetsTopic(seed.offsets.front(), target));
  for (const CommittedOffset& entry : seed.offsets) {
    GNEISS_ASSIGN_OR_RETURN(const std::int32_t count,
                            PartitionCount(target, entry.source, entry.topic, entry.partition));
    const std::int32_t last = entry.partition.value_or(count - 1);
    for (std::int32_t index = entry.partition.value_or(0); index <= last; ++index) {
      GNEISS_RETURN_IF_ERROR(CommitOffset(entry, index, target));
    }
  }
  return {};
}

}  // namespace gneiss::seed
