// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/config/config_schema.h"

namespace gneiss::server {

inline constexpr ConfigKey kLogFormatKey{
    .name = "gneiss.log.format", .allowed = "text|json", .dynamic = false};

}  // namespace gneiss::server
