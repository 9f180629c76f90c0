// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>
#include "protocol/messages/offset_commit.h"
#include "server/net/client/calls/partitions.h"

namespace gneiss::client {

struct OffsetCommit {
  using Request = protocol::OffsetCommitRequest;
  using Response = protocol::OffsetCommitResponse;
  struct Partition {
    TopicPartition tp;
    Offset offset;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    std::string metadata{};
    Uuid topic_id{};
  };
  using Reply = std::vector<Response::OffsetCommitResponsePartition>;

  std::string group;
  std::vector<Partition> partitions{};
  // Without these, the group must have no members.
  std::string member_id{};
  std::int32_t member_epoch = -1;  // or the generation
  std::optional<std::string> instance_id{};

  std::int16_t version_max() const;
  Request Build(std::int16_t version) const;
  Reply Read(Response response, std::int16_t version) const;
};

}  // namespace gneiss::client
