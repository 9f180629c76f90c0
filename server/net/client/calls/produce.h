// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>
#include "protocol/base/shared_bytes.h"
#include "protocol/messages/produce.h"
#include "server/net/client/calls/partitions.h"

namespace gneiss::client {

struct Produce {
  using Request = protocol::ProduceRequest;
  using Response = protocol::ProduceResponse;
  struct Partition {
    TopicPartition tp;
    SharedBytes batch;
    Uuid topic_id{};
  };
  using Produced = Response::PartitionProduceResponse;
  struct Reply {
    std::vector<Produced> partitions;
    std::int32_t throttle_time_ms = 0;
  };

  std::vector<Partition> partitions{};
  std::int16_t acks = -1;
  std::int32_t timeout_ms = 30'000;
  std::optional<std::string> transactional_id{};

  std::int16_t version_max() const;
  Request Build(std::int16_t version) const;
  Reply Read(Response response, std::int16_t version) const;
};

// The broker's message about the first invalid record, or else about the batch.
std::optional<std::string> ErrorMessageOf(const Produce::Produced& result);

}  // namespace gneiss::client
