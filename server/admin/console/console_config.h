// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string_view>

#include "server/config/broker_config.h"

namespace gneiss::server {

// The values of console.access.
enum class ConsoleAccess { kOff, kLoopback, kContainer, kLogin };

// The values of console.allow.
enum class ConsoleAction {
  kCreateTopic,
  kProduce,
  kResetOffsets,
  kRegisterSchema,
  kAlterConfigs,
  kDeleteRecords,
  kDeleteTopic,
  kDeleteGroup,
};

struct ConsoleConfig {
  ConsoleAccess access = ConsoleAccess::kLoopback;
  std::set<ConsoleAction> allowed{};
};

// REQUIRES: the values have been validated against the schema.
ConsoleConfig ReadConsoleConfig(const ConfigMap& settings);

std::string_view ConsoleActionName(ConsoleAction action);

}  // namespace gneiss::server
