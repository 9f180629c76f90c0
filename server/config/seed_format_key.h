// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/config/config_schema.h"

namespace gneiss::server {

inline constexpr char kSeedFormatKey[] = "gneiss.seed.format";
inline constexpr ConfigKey kSeedFormat{
    .name = kSeedFormatKey, .allowed = "0.3|0.4", .dynamic = false};

}  // namespace gneiss::server
