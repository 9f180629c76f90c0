// SPDX-License-Identifier: Apache-2.0
#include "server/tools/text.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>
#include <iostream>

#include <unistd.h>

#include "protocol/base/utf8.h"

namespace gneiss::tools {

const std::string_view kVersionText = "4.4.0 (Gneiss " GNEISS_VERSION ")";

std::string ForTerminal(std::string_view text) {
  static const bool is_terminal = ::isatty(STDOUT_FILENO) == 1;
  return is_terminal ? PrintableText(text) : std::string(text);
}

std::string Padded(std::string_view text, std::size_t width) {
  std::string out = ForTerminal(text);
  if (out.size() < width) out.resize(width, ' ');
  return out;
}

void Log(LogLevel level, std::string_view message, std::string_view logger) {
  const auto now = std::chrono::system_clock::now();
  const std::time_t seconds = std::chrono::system_clock::to_time_t(now);
  const auto ms =
      std::chrono::duration_cast<std::chrono::milliseconds>(now.time_since_epoch()).count() % 1000;
  std::tm local{};
  ::localtime_r(&seconds, &local);
  std::array<char, 32> time{};
  std::strftime(time.data(), time.size(), "%Y-%m-%d %H:%M:%S", &local);
  std::string fraction = std::to_string(ms);
  fraction.insert(0, 3 - std::min<std::size_t>(fraction.size(), 3), '0');
  // In one piece: other threads log too.
  std::string line = "[" + std::string(time.data()) + "," + fraction + "] ";
  line += level == LogLevel::kWarn ? "WARN " : "ERROR ";
  line += std::string(message) + " (" + std::string(logger) + ")\n";
  std::cerr << line;
}

std::string SizeText(std::int64_t bytes) {
  if (bytes < 1024) return std::to_string(bytes) + " B";
  const char* prefix = "KMGTPE";
  for (; bytes / 1024 >= 1024; bytes /= 1024) ++prefix;
  return std::to_string(bytes / 1024) + "." + std::to_string(bytes % 1024 * 10 / 1024) + " " +
         *prefix + "iB";
}

}  // namespace gneiss::tools
