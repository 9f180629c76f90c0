// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>
#include "protocol/messages/offset_fetch.h"
#include "server/net/client/calls/partitions.h"

namespace gneiss::client {

struct OffsetFetch {
  using Request = protocol::OffsetFetchRequest;
  using Response = protocol::OffsetFetchResponse;
  struct Partition {
    TopicPartition tp;
    Uuid topic_id{};
  };
  struct Committed {
    TopicPartition tp;
    std::int16_t error_code = 0;
    Offset offset;  // negative: the group has none
    LeaderEpoch leader_epoch;
    std::string metadata;
  };
  struct Reply {
    std::int16_t error_code = 0;  // of the group
    std::vector<Committed> partitions{};
  };

  std::string group;
  std::optional<std::vector<Partition>> partitions{};  // none: all that have an offset
  bool require_stable = false;                         // ignored before Kafka 2.5

  std::int16_t version_max() const;
  Request Build(std::int16_t version) const;
  Reply Read(Response response, std::int16_t version) const;
};

}  // namespace gneiss::client
