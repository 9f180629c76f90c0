// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/any_io_executor.hpp>

#include "server/share/dead_letters/dead_letter_queue.h"

namespace gneiss::server {

struct BrokerConfig;
class Controller;
class LiveTasks;
class MetadataSource;
class PartitionTable;
class PeerCalls;

// All of it outlives the last attempt.
struct DeadLetterParts {
  const BrokerConfig& config;
  MetadataSource& metadata;
  Controller& controller;
  const PartitionTable& partitions;
  PeerCalls* peers;  // null on a standalone broker
  LiveTasks& tasks;
  boost::asio::any_io_executor loop;  // on which topics are created
};

// Produces to a group's dead-letter topic with acks=all: directly where this broker is the leader,
// else with a Produce request. Settings are read for each attempt, so a fix takes effect at once.
SendDeadLetters MakeDeadLetterProducer(DeadLetterParts parts);

}  // namespace gneiss::server
