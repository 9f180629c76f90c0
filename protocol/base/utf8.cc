// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/utf8.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <format>
#include <iterator>

#include <boost/locale/utf.hpp>

#include "protocol/base/big_endian.h"

namespace gneiss {
namespace {

std::uint8_t ByteAt(std::string_view text, std::size_t at) {
  return static_cast<std::uint8_t>(text[at]);
}

// What stands at the front of a text: one character, or bytes that begin none. Boost.Locale would
// divide invalid bytes otherwise than Java.
struct Sequence {
  std::size_t size;
  bool is_valid;
};

// REQUIRES: `text` is not empty.
Sequence FirstSequence(std::string_view text) {
  const std::uint8_t lead = ByteAt(text, 0);
  if (lead < 0x80) return {1, true};
  if (lead < 0xc2 || lead > 0xf4) return {1, false};
  const std::size_t size = lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
  // The second byte tells overlong forms and codes that are too high.
  std::uint8_t low = lead == 0xe0 ? 0xa0 : lead == 0xf0 ? 0x90 : 0x80;
  std::uint8_t high = lead == 0xf4 ? 0x8f : 0xbf;
  for (std::size_t i = 1; i < size; ++i) {
    if (i == text.size() || ByteAt(text, i) < low || ByteAt(text, i) > high) return {i, false};
    low = 0x80;
    high = 0xbf;
  }
  const bool is_surrogate = lead == 0xed && ByteAt(text, 1) >= 0xa0;
  return {size, !is_surrogate};
}

using Utf8 = boost::locale::utf::utf_traits<char>;

// REQUIRES: `character` is a valid sequence.
char32_t CodeOf(std::string_view character) {
  const char* first = character.data();
  return Utf8::decode_valid(first);
}

// Control characters, blanks that do not look like one, and what turns the direction of writing.
bool IsUnseen(char32_t code) {
  struct Range {
    char32_t first;
    char32_t last;
  };
  constexpr Range kUnseen[] = {{0, 0x1f},        {0x7f, 0xa0},     {0xad, 0xad},
                               {0x200b, 0x200f}, {0x2028, 0x202f}, {0x2060, 0x206f},
                               {0xfeff, 0xfeff}};
  return std::ranges::any_of(
      kUnseen, [code](const Range& range) { return code >= range.first && code <= range.last; });
}

void AppendSpelledOut(char32_t code, std::string& out) {
  constexpr std::string_view kNamed = "\t\n\r";
  const std::size_t named = code < 0x80 ? kNamed.find(static_cast<char>(code)) : kNamed.npos;
  if (named != kNamed.npos) {
    out += '\\';
    out += "tnr"[named];
  } else {
    out += std::format("\\{}{:0{}x}", code < 0x80 ? 'x' : 'u', std::uint32_t{code},
                       code < 0x80 ? 2 : 4);
  }
}

}  // namespace

bool IsUtf8(std::string_view text) {
  while (!text.empty()) {
    // Nearly all text is ASCII: eight bytes at a time.
    std::uint64_t word = 0;
    if (text.size() >= sizeof word) {
      std::memcpy(&word, text.data(), sizeof word);
      if ((word & 0x8080808080808080U) == 0) {
        text.remove_prefix(sizeof word);
        continue;
      }
    }
    const Sequence first = FirstSequence(text);
    if (!first.is_valid) return false;
    text.remove_prefix(first.size);
  }
  return true;
}

std::string ReplaceInvalidUtf8(std::string_view text, std::string_view replacement) {
  if (IsUtf8(text)) return std::string(text);
  std::string out;
  while (!text.empty()) {
    const Sequence first = FirstSequence(text);
    out += first.is_valid ? text.substr(0, first.size) : replacement;
    text.remove_prefix(first.size);
  }
  return out;
}

std::string MendedUtf8(std::string_view text, std::size_t bytes_max) {
  std::string mended = ReplaceInvalidUtf8(text);
  return mended.size() <= bytes_max ? mended : ReplaceInvalidUtf8(text, "?");
}

std::string_view Utf8Prefix(std::string_view text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  while (bytes_max > 0 && (ByteAt(text, bytes_max) & 0xc0) == 0x80) --bytes_max;
  return text.substr(0, bytes_max);
}

void AppendUtf8(char32_t code, std::string& out) { Utf8::encode(code, std::back_inserter(out)); }

void AppendUtf16AsUtf8(std::string_view bytes, std::endian order, std::string& out) {
  const auto unit = [&](std::size_t at) -> char32_t {
    if (at + 2 > bytes.size()) return U'\ufffd';
    const auto big = LoadBigEndian<std::uint16_t>(bytes.data() + at);
    return order == std::endian::big ? big : std::byteswap(big);
  };
  for (std::size_t at = 0; at < bytes.size(); at += 2) {
    char32_t code = unit(at);
    if ((code & 0xfc00) == 0xd800 && (unit(at + 2) & 0xfc00) == 0xdc00) {
      at += 2;
      code = 0x10000 + ((code & 0x3ff) << 10) + (unit(at) & 0x3ff);
    }
    AppendUtf8(code >= 0xd800 && code <= 0xdfff ? U'\ufffd' : code, out);
  }
}

std::string PrintableText(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const Sequence first = FirstSequence(text);
    const std::string_view bytes = text.substr(0, first.size);
    if (!first.is_valid) {
      for (const char byte : bytes)
        out += std::format("\\x{:02x}", static_cast<std::uint8_t>(byte));
    } else if (const char32_t code = CodeOf(bytes); IsUnseen(code)) {
      AppendSpelledOut(code, out);
    } else {
      out += bytes;
    }
    text.remove_prefix(first.size);
  }
  return out;
}

}  // namespace gneiss
