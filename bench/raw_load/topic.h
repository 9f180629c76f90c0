// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "bench/raw_load/connection.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/messages/metadata.h"

namespace gneiss::bench {

struct Partition {
  std::int32_t index = 0;
  std::int64_t end_offset = 0;  // when the run began
};

// The partitions of the topic that one broker leads.
struct Leader {
  Endpoint endpoint;
  std::string topic;
  std::vector<Partition> partitions;
};

protocol::ListOffsetsRequest EndOffsetsRequest(const Leader& leader);
protocol::MetadataRequest TopicMetadataRequest(const std::string& topic);

// Calls `attempt` until it returns no error code, and aborts if that takes two minutes.
void Retry(std::string_view api, const std::function<std::int16_t()>& attempt);

// Leaves a topic that exists as it is.
void CreateTopic(const Endpoint& bootstrap, const std::string& topic, std::int32_t partitions);

enum class Coordinator : std::int8_t { kGroup = 0, kTransaction = 1 };
Endpoint FindCoordinator(const Endpoint& broker, Coordinator kind, const std::string& key);

// Waits until every partition is served by its leader.
std::vector<Leader> FindLeaders(const Endpoint& bootstrap, const std::string& topic);

}  // namespace gneiss::bench
