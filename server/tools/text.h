// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/java_double.h"
#include "protocol/base/text.h"

namespace gneiss::tools {

// The texts that the tools print, in the forms that Java gives them.

// What --version prints: the release of Kafka whose tools these are like, then our own.
extern const std::string_view kVersionText;

// A name that some client has chosen. For a terminal its line ends and escape codes are spelled
// out; scripts get it as it is.
std::string ForTerminal(std::string_view text);

// printf's %-Ns, of ForTerminal(text).
std::string Padded(std::string_view text, std::size_t width);

// "512 B", "1.5 GiB"
std::string SizeText(std::int64_t bytes);

// A line to stderr as Kafka's tools log: "[2026-01-31 10:00:00,123] WARN message (logger)".
enum class LogLevel { kWarn, kError };
void Log(LogLevel level, std::string_view message, std::string_view logger);

}  // namespace gneiss::tools
