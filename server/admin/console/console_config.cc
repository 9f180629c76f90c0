// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/console_config.h"

#include <utility>

#include "server/base/text.h"
#include "server/config/console_keys.h"

namespace gneiss::server {
namespace {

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
    for (const ConsoleAction action :
         {ConsoleAction::kCreateTopic, ConsoleAction::kProduce, ConsoleAction::kResetOffsets}) {
      if (Contains(SplitList(allow->second), ConsoleActionName(action)))
        config.allowed.insert(action);
    }
  }
  return config;
}

std::string_view ConsoleActionName(ConsoleAction action) {
  switch (action) {
    case ConsoleAction::kCreateTopic:
      return "create-topic";
    case ConsoleAction::kProduce:
      return "produce";
    case ConsoleAction::kResetOffsets:
      return "reset-offsets";
  }
  std::unreachable();
}

}  // namespace gneiss::server
