// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/offsets/offset_requests.h"

#include <cstddef>
#include <utility>

#include "server/coordinator/group/offsets/upstream_group.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;
using protocol::ErrorCodeFromWire;

// The last topic of a request, which is added unless it is that of `item`.
template <class Topic, class Item>
Topic& RequestTopicOf(std::vector<Topic>& topics, const Item& item) {
  if (topics.empty() || topics.back().topic_id != item.topic_id) {
    Topic& topic = topics.emplace_back();
    topic.name = item.tp.topic;
    topic.topic_id = item.topic_id;
  }
  return topics.back();
}

template <class Topic, class Item>
Status CheckResponseOrder(const std::vector<Topic>& topics, std::span<const Item> items) {
  std::size_t next = 0;
  bool matches = true;
  for (const Topic& topic : topics) {
    for (const auto& partition : topic.partitions) {
      matches = matches && next < items.size() && topic.topic_id == items[next].topic_id &&
                partition.partition_index == items[next].tp.partition.value();
      ++next;
    }
  }
  if (matches && next == items.size()) return {};
  return Fail(Errc::kMalformed, "the group coordinator's response does not match the request");
}

}  // namespace

Status CoordinatorStatus(ErrorCode error) {
  if (error == ErrorCode::kNone) return {};
  if (error == kStaleCursorError) {
    return Fail(Errc::kFencedProducer, "another broker or an operator has committed the cursor");
  }
  std::string detail = "the group coordinator returned " + std::string(ToString(error));
  if (error == ErrorCode::kGroupAuthorizationFailed ||
      error == ErrorCode::kTopicAuthorizationFailed) {
    detail += "; add the brokers' principal to super.users";
  }
  return Fail(Errc::kNotLeader, std::move(detail));
}

protocol::OffsetFetchRequest MakeCursorFetch(std::span<const CursorKey> keys) {
  protocol::OffsetFetchRequest request;
  auto& group = request.groups.emplace_back();
  group.group_id = kUpstreamGroup;
  auto& topics = group.topics.emplace();
  for (const CursorKey& key : keys) {
    RequestTopicOf(topics, key).partition_indexes.push_back(key.tp.partition.value());
  }
  return request;
}

Result<FoundOffsets> ParseCursorFetch(const protocol::OffsetFetchResponse& response,
                                      std::span<const CursorKey> keys) {
  if (response.groups.empty()) return Fail(Errc::kMalformed, "the response has no group");
  const auto& group = response.groups.front();
  GNEISS_RETURN_IF_ERROR(CoordinatorStatus(ErrorCodeFromWire(group.error_code)));
  GNEISS_RETURN_IF_ERROR(CheckResponseOrder(group.topics, keys));
  FoundOffsets found;
  for (const auto& topic : group.topics) {
    for (const auto& partition : topic.partitions) {
      GNEISS_RETURN_IF_ERROR(CoordinatorStatus(ErrorCodeFromWire(partition.error_code)));
      found.emplace_back();
      if (partition.committed_offset < 0) continue;
      found.back() = CommittedOffset{.offset = Offset(partition.committed_offset),
                                     .leader_epoch = LeaderEpoch(partition.committed_leader_epoch),
                                     .metadata = partition.metadata.value_or(""),
                                     .topic_id = topic.topic_id};
    }
  }
  return found;
}

protocol::OffsetCommitRequest MakeOffsetCommit(const std::string& group,
                                               const CommitRequest& commit) {
  protocol::OffsetCommitRequest request;
  request.group_id = group;
  if (commit.is_copied) request.member_id = kCopiedOffsetsMemberId;
  for (const CommitItem& item : commit.items) {
    auto& partition = RequestTopicOf(request.topics, item).partitions.emplace_back();
    partition.partition_index = item.tp.partition.value();
    partition.committed_offset = item.offset.value();
    partition.committed_leader_epoch = item.leader_epoch.value();
    partition.committed_metadata = item.metadata;
  }
  return request;
}

Result<std::vector<ErrorCode>> ParseOffsetCommit(const protocol::OffsetCommitResponse& response,
                                                 std::span<const CommitItem> items) {
  GNEISS_RETURN_IF_ERROR(CheckResponseOrder(response.topics, items));
  std::vector<ErrorCode> codes;
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      codes.push_back(ErrorCodeFromWire(partition.error_code));
    }
  }
  return codes;
}

}  // namespace gneiss::server
