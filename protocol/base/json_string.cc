// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/json_string.h"

#include <cstddef>

#include "protocol/base/utf8.h"

namespace gneiss {
namespace {

struct EscapedCharacter {
  unsigned code = 0;
  std::size_t size = 0;  // in bytes; 0: it needs no escape
};

// REQUIRES: `text` is a non-empty suffix of valid UTF-8.
EscapedCharacter FirstIfEscaped(std::string_view text, JsonEscapes escapes) {
  const auto at = [text](std::size_t i) -> unsigned { return static_cast<unsigned char>(text[i]); };
  if (at(0) < 0x20 || at(0) == '"' || at(0) == '\\') return {at(0), 1};
  if (escapes != JsonEscapes::kYaml) return {};
  if (at(0) == 0x7f) return {at(0), 1};
  if (at(0) == 0xc2 && at(1) < 0xa0) return {at(1), 2};
  if (at(0) >> 4 != 0xe) return {};
  const unsigned code = (at(0) & 0xf) << 12 | (at(1) & 0x3f) << 6 | (at(2) & 0x3f);
  if (code == 0x2028 || code == 0x2029 || code == 0xfeff || code >= 0xfffe) return {code, 3};
  return {};
}

void AppendJsonEscape(unsigned code, JsonEscapes escapes, std::string& out) {
  const bool is_jackson = escapes == JsonEscapes::kJackson;
  std::u32string_view named = U"\"\\\n\r\t\b\f";
  if (!is_jackson)
    named = named.substr(0, named.find(escapes == JsonEscapes::kYaml ? U'\b' : U'\n'));
  out += '\\';
  if (const std::size_t index = named.find(static_cast<char32_t>(code)); index != named.npos) {
    out += "\"\\nrtbf"[index];
    return;
  }
  const char* const digits = is_jackson ? "0123456789ABCDEF" : "0123456789abcdef";
  out += 'u';
  for (int shift = 12; shift >= 0; shift -= 4) out += digits[(code >> shift) & 0xf];
}

}  // namespace

void AppendJsonString(std::string_view text, std::string& out, JsonEscapes escapes) {
  if (!IsUtf8(text)) return AppendJsonString(ReplaceInvalidUtf8(text), out, escapes);
  out += '"';
  std::size_t written = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto [code, size] = FirstIfEscaped(text.substr(i), escapes);
    if (size == 0) continue;
    out += text.substr(written, i - written);
    AppendJsonEscape(code, escapes, out);
    written = i + size;
  }
  out += text.substr(written);
  out += '"';
}

}  // namespace gneiss
