// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/share_offset_copier.h"

#include <algorithm>

#include "protocol/messages/describe_share_group_offsets.h"
#include "server/base/error_mapping.h"
#include "server/base/text.h"
#include "server/upstream/client/upstream_client.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kRememberedShareStartsMax = 100'000;

Status DescribedShareStatus(std::int16_t code) {
  const ErrorCode error = protocol::ErrorCodeFromWire(code);
  if (error == ErrorCode::kNone || error == ErrorCode::kGroupIdNotFound) return {};
  return Fail(Errc::kWouldBlock,
              "DescribeShareGroupOffsets failed with " + std::string(ToString(error)));
}

}  // namespace

Result<bool> ShareOffsetCopier::Copy(client::Channel& coordinator, const std::string& group,
                                     const PositionTargets& targets) {
  GNEISS_ASSIGN_OR_RETURN(const Starts starts, Describe(coordinator, group, targets));
  if (starts.empty()) return false;
  std::vector<CursorKey> keys;
  for (const CopiedPosition& start : starts) keys.push_back(start.key);
  GNEISS_ASSIGN_OR_RETURN(const auto local, parts_.offsets.ReadShareStarts(group, keys));
  if (last_copied_.size() > kRememberedShareStartsMax) last_copied_.clear();
  Starts changed;
  bool may_skip = false;
  for (std::size_t i = 0; i < starts.size(); ++i) {
    const auto found = last_copied_.find({group, keys[i].topic_id, keys[i].tp.partition});
    const Offset last = found == last_copied_.end() ? kNoOffset : found->second;
    const Offset wanted = starts[i].offset;
    const bool is_untouched = local[i] == kNoOffset || local[i] == last;
    if (is_untouched ? wanted != local[i] : wanted > std::max(local[i], last))
      changed.push_back(starts[i]);
    if (wanted == local[i]) last_copied_[{group, keys[i].topic_id, keys[i].tp.partition}] = wanted;
    // Nothing tells whether the group has consumed the records in between, or started after them.
    may_skip = may_skip || (!is_untouched && (last == kNoOffset || wanted < last) &&
                            wanted < std::min(local[i], targets.at(keys[i].tp).end));
  }
  if (may_skip) {
    parts_.client.problems().Warn(
        "start of share group " + group,
        "share group " + Quotable(group) +
            " is ahead of its start offsets upstream, and stays there. Unless it has consumed the "
            "records in between here, reset it with kafka-share-groups.sh");
  }
  if (changed.empty()) return !may_skip;
  if (const Status set = parts_.offsets.SetShareStarts(group, changed); !set) {
    if (set.error().code != Errc::kAlreadyExists) return std::unexpected(set.error());
    ReportSkipped(group,
                  "it has members here, or is not a share group (" + set.error().detail + ")");
    return false;
  }
  for (const CopiedPosition& start : changed)
    last_copied_[{group, start.key.topic_id, start.key.tp.partition}] = start.offset;
  return !may_skip;
}

Result<ShareOffsetCopier::Starts> ShareOffsetCopier::Describe(
    client::Channel& coordinator, const std::string& group, const PositionTargets& targets) const {
  protocol::DescribeShareGroupOffsetsRequest request;
  request.groups.push_back({group, std::nullopt});
  const auto response = coordinator.Call<protocol::DescribeShareGroupOffsetsResponse>(request);
  Starts starts;
  if (!response) {
    if (response.error().code != Errc::kUnsupportedVersion)
      return std::unexpected(response.error());
    ReportSkipped(group, "that needs Kafka 4.1 or later");
    return starts;
  }
  if (response->groups.empty()) return Fail(Errc::kMalformed, "the response lacks the group");
  const auto& described = response->groups.front();
  if (described.error_code == ToWire(ErrorCode::kGroupAuthorizationFailed)) {
    ReportSkipped(group, "grant Describe on it upstream, or exclude it from upstream.groups");
    return starts;
  }
  GNEISS_RETURN_IF_ERROR(DescribedShareStatus(described.error_code));
  for (const auto& topic : described.topics) {
    for (const auto& partition : topic.partitions) {
      const auto target = targets.find({topic.topic_name, PartitionId(partition.partition_index)});
      if (target == targets.end()) continue;
      GNEISS_RETURN_IF_ERROR(DescribedShareStatus(partition.error_code));
      if (partition.start_offset < 0) continue;
      // Kafka's start offset trails the last acknowledgements, and it does not tell which they are.
      const Offset end = target->second.end;
      const Offset start = partition.lag == 0 ? end : Offset(partition.start_offset);
      starts.push_back({.key = {target->first, target->second.topic_id},
                        .offset = std::min(start, end),
                        .metadata = {}});
    }
  }
  return starts;
}

void ShareOffsetCopier::ReportSkipped(const std::string& group, const std::string& reason) const {
  parts_.client.problems().Report(
      "share group " + group,
      "cannot copy the start offsets of share group " + Quotable(group) + ": " + reason);
}

}  // namespace gneiss::server
