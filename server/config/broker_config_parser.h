// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/config/broker_config.h"

namespace gneiss::server {

struct ParsedBrokerConfig {
  BrokerConfig config;
  std::vector<std::string> warnings;  // one line each, for the operator
};

// Turns properties (the file's, overridden by --set and flags) into a BrokerConfig, with what
// config.providers has for them. Unknown keys are warned about with the nearest known one. An error
// is one sentence that says which key, which value and what is allowed; also for what is not served
// yet (cluster mode, TLS, SASL).
Result<ParsedBrokerConfig> ParseBrokerConfig(const ConfigMap& given);

// The part of it that examines each value alone, with all errors instead of the first. `values`
// have passed ResolveVariables.
std::vector<Error> WrongValues(const ConfigMap& values);

// Reads those settings that may change while the broker runs, and that it acts on, out of `values`,
// which have been checked; what they lack stays as it is in `config`.
void ReadDynamicSettings(const ConfigMap& values, BrokerConfig& config);

// The settings that say what a broker listens on and that may change while it runs.
inline constexpr const char* kListenerSettings[] = {"listeners", "listener.security.protocol.map"};

// What `broker` listens on when `changes` are in force above its file. An error is a sentence.
Result<std::vector<ListenerConfig>> ListenersWith(const BrokerConfig& broker,
                                                  const ConfigMap& changes);

}  // namespace gneiss::server
