// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/console_config.h"

#include <utility>

#include "server/base/text.h"
#include "server/config/console_keys.h"

namespace gneiss::server {
namespace {

// In the order of ConsoleAction.
constexpr std::string_view kConsoleActionNames[] = {
    "create-topic",  "produce",        "reset-offsets", "register-schema",
    "alter-configs", "delete-records", "delete-topic",  "delete-group"};

ConsoleAccess ConsoleAccessNamed(std::string_view name) {
  if (name == "loopback") return ConsoleAccess::kLoopback;
  if (name == "container") return ConsoleAccess::kContainer;
  return name == "login" ? ConsoleAccess::kLogin : ConsoleAccess::kOff;
}

}  // namespace

ConsoleConfig ReadConsoleConfig(const ConfigMap& settings) {
  ConsoleConfig config;
  if (const auto access = settings.find(kConsoleAccessKey); access != settings.end()) {
    config.access = ConsoleAccessNamed(Trim(access->second));
  }
  if (const auto allow = settings.find(kConsoleAllowKey); allow != settings.end()) {
    for (std::size_t i = 0; i < std::size(kConsoleActionNames); ++i) {
      const auto action = static_cast<ConsoleAction>(i);
      if (Contains(SplitList(allow->second), ConsoleActionName(action)))
        config.allowed.insert(action);
    }
  }
  return config;
}

std::string_view ConsoleActionName(ConsoleAction action) {
  return kConsoleActionNames[std::to_underlying(action)];
}

}  // namespace gneiss::server
