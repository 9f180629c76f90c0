// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "protocol/base/result.h"
#include "server/commands/flags.h"
#include "server/config/broker_config.h"
#include "server/config/broker_config_parser.h"

namespace gneiss::server {

// The settings of the file and the flags, with what `kafka-storage format` has left.
Result<ParsedBrokerConfig> ParseSettingsOf(const CommandLine& line);

// Adds what the flags and the container say to the parsed settings.
void ApplyCommandLine(const CommandLine& line, BrokerConfig& config);

// A standalone broker that other nodes have joined starts as a voter.
BrokerConfig AsStarted(const BrokerConfig& config, const CommandLine& line);

// Why the node must not start, as far as that is known before it opens a port or its data.
std::vector<Error> RefusalsBeforeStart(const BrokerConfig& parsed, const CommandLine& line);

}  // namespace gneiss::server
