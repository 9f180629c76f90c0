// SPDX-License-Identifier: Apache-2.0
#pragma once

// What ConsumerGroupDescribe and ShareGroupDescribe responses have in common.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "server/coordinator/group/protocol/consumer_group_api.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

inline constexpr char kAssignedTopicsUnauthorized[] =
    "The group has described topic(s) that the client is not authorized to describe.";

// Deleted topics have no name, and are left out.
template <class Assignment>
Assignment DescribedAssignment(const MetadataImage& image, PartitionsByTopic partitions) {
  Assignment assignment;
  for (auto& [id, ids] : partitions) {
    const std::shared_ptr<const TopicImage> topic = image.FindTopic(id);
    if (topic == nullptr) continue;
    assignment.topic_partitions.push_back(
        {.topic_id = id, .topic_name = topic->name, .partitions = std::move(ids)});
  }
  return assignment;
}

// Roughly what the group adds to the response.
template <class Response>
std::size_t DescribedBytes(const ConsumerGroupDescription& description) {
  std::size_t bytes = 0;
  for (const DescribedConsumerMember& member : description.members) {
    bytes +=
        sizeof(typename Response::Member) + member.client_id.size() + member.topic_regex.size();
    for (const std::string& topic : member.topic_names) bytes += sizeof(std::string) + topic.size();
    for (const PartitionsByTopic* partitions : {&member.assigned, &member.target}) {
      for (const auto& [id, ids] : *partitions) {
        bytes += sizeof(typename Response::TopicPartitions) + ids.size() * sizeof(std::int32_t);
      }
    }
  }
  return bytes;
}

template <class Group>
Group DescribedWithoutMembers(const ConsumerGroupDescription& description) {
  Group group;
  group.error_code = ToWire(description.error);
  group.error_message = description.error_message;
  group.group_state = description.state;
  group.group_epoch = description.group_epoch;
  group.assignment_epoch = description.target_epoch;
  group.assignor_name = description.assignor;
  return group;
}

}  // namespace gneiss::server
