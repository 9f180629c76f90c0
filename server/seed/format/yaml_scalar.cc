// SPDX-License-Identifier: Apache-2.0
#include "server/seed/format/yaml_scalar.h"

#include <re2/re2.h>

#include "protocol/base/text.h"
#include "server/base/text.h"
#include "server/seed/format/document.h"

namespace gneiss::seed {
namespace {

bool IsJsonNumber(const std::string& text) {
  static const RE2& number = *new RE2(R"(-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?)");
  return RE2::FullMatch(text, number);
}

std::optional<std::string> YamlNumberToJson(const std::string& text) {
  if (text.starts_with("0x") || text.starts_with("0o")) {
    const auto number = server::ParseNumber<std::uint64_t>(text.substr(2), text[1] == 'x' ? 16 : 8);
    return number ? std::optional(std::to_string(*number)) : std::nullopt;
  }
  static const RE2& number = *new RE2(R"([-+]?(?:0*(\d+))?(\.\d*)?([eE][-+]?\d+)?)");
  std::string whole;
  std::string fraction;
  std::string exponent;
  if (!RE2::FullMatch(text, number, &whole, &fraction, &exponent)) return std::nullopt;
  if (whole.empty() && fraction.size() < 2) return std::nullopt;
  return (text.starts_with('-') ? "-" : "") + (whole.empty() ? "0" : whole) +
         (fraction == "." ? ".0" : fraction) + exponent;
}

}  // namespace

std::string UnquotedToJson(const std::string& text) {
  if (IsJsonNumber(text)) return text;
  std::string lower = LowerCase(text);
  if (lower == "true" || lower == "false") return lower;
  static const RE2& stays_text = *new RE2(R"([-+]?0\d.*|\+\d{8,}|0x.{17,})");
  const std::optional<std::string> number = YamlNumberToJson(text);
  return number && !RE2::FullMatch(text, stays_text) ? *number : DoubleQuoted(text);
}

std::optional<std::string> AlternativeJson(const std::string& text) {
  if (!UnquotedToJson(text).starts_with('"')) return DoubleQuoted(text);
  const std::string lower = LowerCase(text);
  if (lower == ".nan") return DoubleQuoted("NaN");
  if (lower == ".inf" || lower == "+.inf") return DoubleQuoted("Infinity");
  if (lower == "-.inf") return DoubleQuoted("-Infinity");
  return YamlNumberToJson(text);
}

}  // namespace gneiss::seed
