// SPDX-License-Identifier: Apache-2.0
#include "server/config/properties_file.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <iterator>
#include <optional>
#include <system_error>
#include <utility>

#include "protocol/base/text.h"
#include "protocol/base/utf8.h"
#include "server/base/text.h"

namespace gneiss::server {
namespace {

constexpr std::string_view kBlanks = " \t\f";
constexpr std::string_view kBlanksAndLineEnds = " \t\f\r\n";

void SkipAny(std::string_view characters, std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(characters), text.size()));
}

std::string_view TakeToLineEnd(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
  text.remove_prefix(line.size());
  return line;
}

bool EndsInOddBackslashes(std::string_view line) {
  const std::size_t last = line.find_last_not_of('\\');
  const std::size_t count = last == std::string_view::npos ? line.size() : line.size() - last - 1;
  return count % 2 == 1;
}

// Takes the next setting off `text`, joined from its lines; none at the end. The order of the steps
// is Java's: a '#' begins a comment also behind a line that was only a backslash.
std::optional<std::string> TakeLogicalLine(std::string_view& text) {
  std::string logical;
  bool is_joined = false;  // to the line before, which ended in a backslash
  while (!text.empty()) {
    SkipAny(is_joined ? kBlanks : kBlanksAndLineEnds, text);
    is_joined = false;
    if (logical.empty() && (text.starts_with('#') || text.starts_with('!'))) {
      TakeToLineEnd(text);
      continue;
    }
    const std::string_view line = TakeToLineEnd(text);
    if (!EndsInOddBackslashes(line)) {
      logical += line;
      if (logical.empty()) continue;
      return logical;
    }
    logical += line.substr(0, line.size() - 1);
    text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(text.size(), 1));
    is_joined = true;
  }
  if (logical.empty()) return std::nullopt;
  return logical;
}

// The code of a "\uXXXX" at the front of `text`.
std::optional<char32_t> EscapedCode(std::string_view text) {
  constexpr std::size_t kSize = 6;
  if (text.size() < kSize || !text.starts_with("\\u")) return std::nullopt;
  return ParseNumber<std::uint32_t>(text.substr(2, kSize - 2), 16);
}

// Takes a "\uXXXX" off `text`, or two that make one character together. False: it is malformed.
bool TakeEscapedCode(std::string_view& text, std::string& out) {
  constexpr std::size_t kSize = 6;
  const std::optional<char32_t> first = EscapedCode(text);
  if (!first) return false;
  text.remove_prefix(kSize);
  if (*first < 0xd800 || *first > 0xdfff) {
    AppendUtf8(*first, out);
    return true;
  }
  const std::optional<char32_t> second = EscapedCode(text);
  if (*first > 0xdbff || !second || *second < 0xdc00 || *second > 0xdfff) {
    out += '?';  // half a character, which Java writes so
    return true;
  }
  text.remove_prefix(kSize);
  AppendUtf8(0x10000 + ((*first - 0xd800) << 10) + (*second - 0xdc00), out);
  return true;
}

// Undoes the escapes; a backslash before any other character is dropped. None: one is malformed.
std::optional<std::string> Unescape(std::string_view text) {
  constexpr std::string_view kLetters = "tnrf";
  std::string out;
  while (!text.empty()) {
    if (text.starts_with("\\u")) {
      if (!TakeEscapedCode(text, out)) return std::nullopt;
      continue;
    }
    if (text.front() == '\\' && text.size() > 1) {
      text.remove_prefix(1);
      const std::size_t letter = kLetters.find(text.front());
      out += letter == kLetters.npos ? text.front() : "\t\n\r\f"[letter];
    } else {
      out += text.front();
    }
    text.remove_prefix(1);
  }
  return out;
}

// Splits "key = value" at the first '=', ':' or blank that is not escaped.
std::pair<std::string_view, std::string_view> SplitSetting(std::string_view line) {
  std::size_t end = 0;
  while (end < line.size() && !std::string_view("=: \t\f").contains(line[end])) {
    end += line[end] == '\\' ? 2 : 1;
  }
  end = std::min(end, line.size());
  std::string_view value = line.substr(end);
  SkipAny(kBlanks, value);
  if (value.starts_with('=') || value.starts_with(':')) {
    value.remove_prefix(1);
    SkipAny(kBlanks, value);
  }
  return {line.substr(0, end), value};
}

Status AddSetting(std::string_view line, ConfigMap& settings) {
  const auto [name, value] = SplitSetting(line);
  std::optional<std::string> plain_name = Unescape(name);
  std::optional<std::string> plain_value = Unescape(value);
  if (!plain_name || !plain_value) {
    // The value stays unsaid: it may be a password.
    return Fail(Errc::kInvalidArgument, Quotable(name) +
                                            " has a \\u that four hexadecimal digits do not "
                                            "follow; a backslash itself is written \\\\");
  }
  settings[*std::move(plain_name)] = *std::move(plain_value);
  return {};
}

}  // namespace

Result<ConfigMap> ParseProperties(std::string_view text) {
  const bool is_marked = text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff");
  if (is_marked || text.contains('\0')) {
    return Fail(
        Errc::kInvalidArgument,
        "it is in UTF-16, as Windows PowerShell writes it, or not a text; save it as UTF-8");
  }
  text = WithoutByteOrderMark(text);
  ConfigMap settings;
  for (std::string_view rest = text; const auto line = TakeLogicalLine(rest);) {
    if (!IsUtf8(*line)) {
      const auto number = std::count(text.begin(), rest.begin(), '\n') + 1;
      return Fail(Errc::kInvalidArgument, Quotable(SplitSetting(*line).first) + " in line " +
                                              std::to_string(number) + " is not UTF-8");
    }
    GNEISS_RETURN_IF_ERROR(AddSetting(*line, settings));
  }
  return settings;
}

Result<ConfigMap> ReadPropertiesFile(const std::filesystem::path& path) {
  std::ifstream file(path, std::ios::binary);
  std::error_code ignored;
  if (!file || std::filesystem::is_directory(path, ignored)) {
    return Fail(Errc::kInvalidArgument, "cannot read the config file " + path.string() + ": " +
                                            std::strerror(errno == 0 ? EISDIR : errno));
  }
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  Result<ConfigMap> settings = ParseProperties(text);
  if (!settings) {
    return Fail(Errc::kInvalidArgument,
                "cannot read the config file " + path.string() + ": " + settings.error().detail);
  }
  return settings;
}

}  // namespace gneiss::server
