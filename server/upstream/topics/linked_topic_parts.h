// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace gneiss::server {

class Controller;
class MetadataSource;
class PartitionTable;
class PeerCalls;
class UpstreamClient;
struct Partition;
struct TopicImage;

// What the classes of this folder work with. All of it outlives them.
struct LinkedTopicParts {
  UpstreamClient& client;
  Controller& controller;
  MetadataSource& metadata;
  PartitionTable& partitions;
  BrokerId self;
  PeerCalls* peers = nullptr;  // null: a standalone broker
  // Stores the offsets that upstream's groups have committed for a mirror. Blocks.
  std::function<Status(const TopicImage&, const std::vector<Offset>& local_ends)> copy_positions{};
  // Whether a mirror partition that is led here is known to be a prefix of upstream's.
  std::function<bool(const Partition&)> matches_upstream{};
  // Holds new writes to such a partition back for a while. True once those in flight are copied.
  std::function<bool(const Partition&, std::chrono::milliseconds)> hold_writes{};
  std::int16_t replication_factor = -1;  // of new copies
};

}  // namespace gneiss::server
