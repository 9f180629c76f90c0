// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/config/config_schema.h"

namespace gneiss::server {

// Sorted by name.
inline constexpr ConfigKey kStorageKeys[] = {
    {"gneiss.storage.compression", ConfigType::kString, "none", "none|zstd", kDynamic, "",
     "Compress older files on disk; clients get the original bytes"},
    {"gneiss.storage.compression.lag.ms", ConfigType::kLong, "3600000", "0..", kDynamic, "",
     "The age at which a file is compressed"},
};

}  // namespace gneiss::server
