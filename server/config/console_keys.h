// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/config/config_schema.h"

namespace gneiss::server {

inline constexpr char kConsoleAccessKey[] = "console.access";
inline constexpr char kHistoryAnonymousKey[] = "gneiss.history.anonymous.enable";
inline constexpr char kConsoleAllowKey[] = "console.allow";

inline constexpr ConfigKey kConsoleKeys[] = {
    {kConsoleAccessKey, ConfigType::kString, "loopback", "off|loopback|container|login", !kDynamic,
     "", "Who may use the web console"},
    {kConsoleAllowKey, ConfigType::kList, "",
     "create-topic|produce|reset-offsets|register-schema|alter-configs|delete-records|"
     "delete-topic|delete-group",
     !kDynamic, "", "What the web console may change; empty: it is read-only"},
    {kHistoryAnonymousKey, ConfigType::kBoolean, "false", "", !kDynamic, "",
     "Whether any host may read a key's history over HTTP without a login, as User:ANONYMOUS"},
};

}  // namespace gneiss::server
