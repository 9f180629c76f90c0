// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "protocol/error_codes.h"
#include "server/coordinator/group/protocol/group_api.h"
#include "server/metadata/metadata_image.h"
#include "server/net/dispatch/access_of.h"

namespace gneiss::server {

// A request that commits offsets, in a transaction or not, split in two: the answers that are known
// already, in the order of the request, and what the group is asked to store.
template <class Response>
struct SplitCommit {
  struct Slot {
    std::size_t topic;
    std::size_t partition;
  };
  Response response;
  std::vector<CommitItem> items;
  std::vector<Slot> slots;  // where the answers to the items belong

  void Answer(std::size_t item, protocol::ErrorCode error) {
    response.topics[slots[item].topic].partitions[slots[item].partition].error_code = ToWire(error);
  }
  void AnswerEach(std::span<const protocol::ErrorCode> errors) {
    for (std::size_t i = 0; i < errors.size(); ++i) Answer(i, errors[i]);
  }
  void AnswerAll(protocol::ErrorCode error) {
    for (std::size_t i = 0; i < slots.size(); ++i) Answer(i, error);
  }
};

// How a request names its topics.
enum class CommitNaming : std::uint8_t { kByName, kById };

template <class Topic>
std::shared_ptr<const TopicImage> FindTopic(const MetadataImage& image, const Topic& topic,
                                            CommitNaming naming) {
  return naming == CommitNaming::kById ? image.FindTopic(topic.topic_id)
                                       : image.FindTopic(topic.name);
}

// `refusal`: why nothing of the request may be done; kNone if something may.
template <class Response, class Topics>
SplitCommit<Response> SplitOffsetCommit(const MetadataImage& image, const Access& access,
                                        Topics topics, CommitNaming naming,
                                        protocol::ErrorCode refusal) {
  using protocol::ErrorCode;
  constexpr std::size_t kCommitItemsReservedMax = 256;  // all may be refused
  SplitCommit<Response> split;
  const ErrorCode unknown_topic = naming == CommitNaming::kById
                                      ? ErrorCode::kUnknownTopicId
                                      : ErrorCode::kUnknownTopicOrPartition;
  std::size_t partitions = 0;
  for (const auto& topic : topics) partitions += topic.partitions.size();
  split.slots.reserve(std::min(partitions, kCommitItemsReservedMax));
  split.items.reserve(split.slots.capacity());
  for (auto& topic : topics) {
    const std::shared_ptr<const TopicImage> known = FindTopic(image, topic, naming);
    const bool has_no_name = known == nullptr && naming == CommitNaming::kById;
    ErrorCode error = refusal;
    if (error == ErrorCode::kNone && !has_no_name &&
        !access.MayTopic(AclOperation::kRead, known != nullptr ? known->name : topic.name)) {
      error = ErrorCode::kTopicAuthorizationFailed;
    }
    if (error == ErrorCode::kNone && known == nullptr) error = unknown_topic;
    const std::size_t topic_index = split.response.topics.size();
    auto& answer = split.response.topics.emplace_back();
    answer.name = std::move(topic.name);
    answer.topic_id = topic.topic_id;
    answer.partitions.reserve(topic.partitions.size());
    for (auto& partition : topic.partitions) {
      const auto index = static_cast<std::size_t>(partition.partition_index);  // negative: large
      auto& slot = answer.partitions.emplace_back();
      slot.partition_index = partition.partition_index;
      slot.error_code = ToWire(error);
      if (error != ErrorCode::kNone) continue;
      if (index >= known->partitions.size()) {
        slot.error_code = ToWire(ErrorCode::kUnknownTopicOrPartition);
        continue;
      }
      split.slots.push_back({topic_index, answer.partitions.size() - 1});
      split.items.push_back({.tp = {known->name, PartitionId(partition.partition_index)},
                             .topic_id = known->id,
                             .offset = Offset(partition.committed_offset),
                             .leader_epoch = LeaderEpoch(partition.committed_leader_epoch),
                             .metadata = std::move(partition.committed_metadata).value_or("")});
    }
  }
  return split;
}

}  // namespace gneiss::server
