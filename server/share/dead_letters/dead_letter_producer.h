// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/any_io_executor.hpp>

#include <functional>
#include "server/net/client/channel.h"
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
  std::function<client::Route()> to_self;  // its calls fail once the broker stops
  PeerCalls* peers;                        // null on a standalone broker
  LiveTasks& tasks;
  boost::asio::any_io_executor loop;  // on which topics are created
};

// Sends a Produce with acks=all to the leader of a group's dead-letter topic, or else of the
// source's internal one, even if that is this broker, so the topic's rules apply as to any
// producer. Settings are read for each attempt, so a fix takes effect at once.
SendDeadLetters MakeDeadLetterProducer(DeadLetterParts parts);

}  // namespace gneiss::server
