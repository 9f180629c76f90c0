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
// Text is UTF-8, with or without a byte-order mark, or else Windows-1252 or Latin-1; which of them
// is told line by line, since files get lines from several editors. UTF-16 and a \u without its
// four digits are refused, as Kafka does not start on them. Errors are a sentence. Threads: any.
Result<ConfigMap> ParseProperties(std::string_view text);

// The same of a file, which errors name.
Result<ConfigMap> ReadPropertiesFile(const std::filesystem::path& path);

}  // namespace gneiss::server
