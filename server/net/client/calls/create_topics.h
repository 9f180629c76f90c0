// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>
#include "protocol/messages/create_topics.h"
#include "server/net/client/calls/partitions.h"

namespace gneiss::client {

struct CreateTopics {
  using Request = protocol::CreateTopicsRequest;
  using Response = protocol::CreateTopicsResponse;
  struct Topic {
    std::string name{};
    std::int32_t num_partitions = -1;      // -1: the broker's default
    std::int16_t replication_factor = -1;  // likewise
    std::vector<Request::CreatableTopicConfig> configs{};
    std::vector<Request::CreatableReplicaAssignment> assignments{};
  };
  using Reply = std::vector<Response::CreatableTopicResult>;

  std::vector<Topic> topics{};
  std::int32_t timeout_ms = 60'000;
  std::int16_t fallback_replication_factor = -1;  // before Kafka 2.4, which has no default
  bool validate_only = false;

  std::int16_t version_max() const { return kAnyVersion; }
  Request Build(std::int16_t version) const;
  Reply Read(Response response, std::int16_t version) const;
};

}  // namespace gneiss::client
