// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "server/metadata/topic_config.h"

namespace gneiss::server {

// What java.util.Properties reads from `text`: '#' and '!' comments, '=' or ':' or blank between
// key and value, lines that end in LF, CR or both, a backslash at the end to join the next line,
// the escapes \uXXXX \t \n \r \f. Later keys win.
//
// Settings are UTF-8, with or without a byte order mark; comments may have any other bytes. A \u
// without its four digits is refused, as in Kafka. Errors are a sentence. Threads: any.
Result<ConfigMap> ParseProperties(std::string_view text);

// The same of a file, which errors name.
Result<ConfigMap> ReadPropertiesFile(const std::filesystem::path& path);

}  // namespace gneiss::server
