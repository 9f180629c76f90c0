// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/calls/offset_commit.h"

#include <utility>

namespace gneiss::client {

std::int16_t OffsetCommit::version_max() const {
  return VersionMaxFor(partitions, /*last_by_name=*/9);
}

OffsetCommit::Request OffsetCommit::Build(std::int16_t /*version*/) const {
  Request request;
  request.group_id = group;
  request.generation_id_or_member_epoch = member_epoch;
  request.member_id = member_id;
  request.group_instance_id = instance_id;
  for (const Partition* one : SortedByTopic(partitions)) {
    TopicEntryFor(request.topics, *one)
        .partitions.push_back({one->tp.partition.value(), one->offset.value(),
                               one->leader_epoch.value(), one->metadata});
  }
  return request;
}

OffsetCommit::Reply OffsetCommit::Read(Response response, std::int16_t /*version*/) const {
  return InOrderOf(partitions, response.topics, &Response::OffsetCommitResponseTopic::partitions);
}

}  // namespace gneiss::client
