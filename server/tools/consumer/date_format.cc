// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/date_format.h"

#include <algorithm>
#include <array>
#include <ctime>

#include "server/tools/failure.h"

namespace gneiss::tools::consumer {
namespace {

std::string Strftime(const char* format, const std::tm& time) {
  std::array<char, 64> text{};
  return {text.data(), std::strftime(text.data(), text.size(), format, &time)};
}

std::string IsoZone(std::size_t width, const std::tm& time) {
  if (time.tm_gmtoff == 0) return "Z";
  const std::string zone = Strftime("%z", time);
  return zone.substr(0, 3) + (width > 2 ? ":" : "") + (width > 1 ? zone.substr(3) : "");
}

std::string DateField(char letter, std::size_t width, const std::tm& time, int millis) {
  const auto number = [&](int value) {
    const std::string digits = std::to_string(value);
    return std::string(width - std::min(width, digits.size()), '0') + digits;
  };
  switch (letter) {
    case 'G':
      return "AD";
    case 'y':
      return number(width == 2 ? time.tm_year % 100 : time.tm_year + 1900);
    case 'Y':
      return Strftime(width == 2 ? "%g" : "%G", time);
    case 'L':
    case 'M':
      return width < 3 ? number(time.tm_mon + 1) : Strftime(width == 3 ? "%b" : "%B", time);
    case 'w':
      return number(std::stoi(Strftime("%V", time)));
    case 'W':
      return number((time.tm_mday - time.tm_wday + 12) / 7);
    case 'D':
      return number(time.tm_yday + 1);
    case 'd':
      return number(time.tm_mday);
    case 'F':
      return number((time.tm_mday + 6) / 7);
    case 'E':
      return Strftime(width < 4 ? "%a" : "%A", time);
    case 'u':
      return number((time.tm_wday + 6) % 7 + 1);
    case 'a':
      return Strftime("%p", time);
    case 'H':
      return number(time.tm_hour);
    case 'k':
      return number((time.tm_hour + 23) % 24 + 1);
    case 'K':
      return number(time.tm_hour % 12);
    case 'h':
      return number((time.tm_hour + 11) % 12 + 1);
    case 'm':
      return number(time.tm_min);
    case 's':
      return number(time.tm_sec);
    case 'S':
      return number(millis);
    case 'z':
      return Strftime("%Z", time);
    case 'Z':
      return Strftime("%z", time);
    case 'X':
      return IsoZone(width, time);
    default:
      throw IllegalArgument(std::string("Illegal pattern character '") + letter + "'");
  }
}

}  // namespace

std::string FormatDate(std::string_view pattern, std::int64_t epoch_ms) {
  const std::time_t seconds = epoch_ms / 1000;
  std::tm time{};
  ::localtime_r(&seconds, &time);
  std::string text;
  bool quoted = false;
  while (!pattern.empty()) {
    const char c = pattern.front();
    const std::size_t width = std::min(pattern.find_first_not_of(c), pattern.size());
    if (c == '\'') {
      text.append(width / 2, c);
      quoted = quoted != (width % 2 == 1);
    } else if (!quoted && ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'))) {
      text += DateField(c, width, time, static_cast<int>(epoch_ms % 1000));
    } else {
      text.append(width, c);
    }
    pattern.remove_prefix(width);
  }
  if (quoted) throw IllegalArgument("Unterminated quote");
  return text;
}

}  // namespace gneiss::tools::consumer
