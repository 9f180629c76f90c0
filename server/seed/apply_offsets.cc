// SPDX-License-Identifier: Apache-2.0
#include <chrono>
#include <thread>

#include "protocol/base/clock.h"
#include "protocol/error_codes.h"
#include "protocol/messages/find_coordinator.h"
#include "protocol/messages/offset_commit.h"
#include "server/base/internal_topic_names.h"
#include "server/replica/partitions/partition_table.h"
#include "server/seed/apply.h"

namespace gneiss::seed {
namespace {

constexpr std::int16_t kLastOffsetCommitVersionByName = 9;
constexpr std::chrono::seconds kCoordinatorLoadTimeout{60};
constexpr std::chrono::microseconds kCoordinatorPollInterval{200};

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
  protocol::OffsetCommitRequest request;
  request.group_id = entry.group;
  request.topics.emplace_back().name = entry.topic;
  auto& partition = request.topics.back().partitions.emplace_back();
  partition.partition_index = index;
  partition.committed_metadata = entry.metadata;
  GNEISS_ASSIGN_OR_RETURN(partition.committed_offset, ResolveOffset(entry, index, target));
  const TimePoint deadline = target.broker.clock().Now() + kCoordinatorLoadTimeout;
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(const auto response, target.client.Call<protocol::OffsetCommitResponse>(
                                                     request, kLastOffsetCommitVersionByName));
    const protocol::ErrorCode code{response.topics.at(0).partitions.at(0).error_code};
    if (code == kNone) return {};
    if (code == kUnknownMemberId)
      return entry.source.Refuse("group", "it has members in the snapshot");
    const bool is_loading = code == kCoordinatorLoadInProgress || code == kNotCoordinator;
    if (!is_loading || target.broker.clock().Now() > deadline) {
      return entry.source.Refuse(code == kOffsetMetadataTooLarge ? "metadata" : "group",
                                 ToString(code));
    }
    std::this_thread::sleep_for(kCoordinatorPollInterval);
  }
}

// As for a client, the first FindCoordinator creates it.
Status CreateOffsetsTopic(const CommittedOffset& entry, const Target& target) {
  protocol::FindCoordinatorRequest request;
  request.coordinator_keys = {entry.group};
  GNEISS_RETURN_IF_ERROR(target.client.Call<protocol::FindCoordinatorResponse>(request));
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
