// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/calls/offset_fetch.h"

#include <utility>

namespace gneiss::client {

namespace {

constexpr std::int16_t kFirstWithRequireStable = 7;
constexpr std::int16_t kFirstWithSeveralGroups = 8;
constexpr std::int16_t kLastOffsetFetchByName = 9;

// `group` is the whole message, or its entry in later versions.
void FillGroup(const OffsetFetch& call, auto& group) {
  group.group_id = call.group;
  if (!call.partitions) return group.topics.reset();
  auto& topics = group.topics.emplace();
  for (const auto* partition : SortedByTopic(*call.partitions)) {
    TopicEntryFor(topics, *partition).partition_indexes.push_back(partition->tp.partition.value());
  }
}

template <class Topic>
OffsetFetch::Reply ReadGroup(const OffsetFetch& call, std::int16_t error_code,
                             std::vector<Topic>& topics) {
  constexpr std::size_t kTopicNameLengthMax = 249;  // each partition gets a copy
  OffsetFetch::Reply reply{error_code};
  const auto add = [&reply](const std::string& topic, auto& entry) {
    reply.partitions.push_back({{topic, PartitionId(entry.partition_index)},
                                entry.error_code,
                                Offset(entry.committed_offset),
                                LeaderEpoch(entry.committed_leader_epoch),
                                std::move(entry.metadata).value_or("")});
  };
  if (call.partitions) {
    auto entries = InOrderOf(*call.partitions, topics, &Topic::partitions);
    for (std::size_t i = 0; i < entries.size(); ++i)
      add((*call.partitions)[i].tp.topic, entries[i]);
    return reply;
  }
  for (Topic& topic : topics) {
    if (topic.name.size() > kTopicNameLengthMax) continue;
    for (auto& entry : topic.partitions) add(topic.name, entry);
  }
  return reply;
}

}  // namespace

std::int16_t OffsetFetch::version_max() const {
  return partitions ? VersionMaxFor(*partitions, kLastOffsetFetchByName) : kLastOffsetFetchByName;
}

OffsetFetch::Request OffsetFetch::Build(std::int16_t version) const {
  Request request;
  request.require_stable = require_stable && version >= kFirstWithRequireStable;
  if (version < kFirstWithSeveralGroups) {
    FillGroup(*this, request);
  } else {
    FillGroup(*this, request.groups.emplace_back());
  }
  return request;
}

OffsetFetch::Reply OffsetFetch::Read(Response response, std::int16_t version) const {
  if (version < kFirstWithSeveralGroups)
    return ReadGroup(*this, response.error_code, response.topics);
  if (response.groups.empty()) response.groups.emplace_back().error_code = kNotInResponse;
  return ReadGroup(*this, response.groups[0].error_code, response.groups[0].topics);
}

}  // namespace gneiss::client
