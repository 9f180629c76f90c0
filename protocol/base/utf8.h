// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <bit>
#include <cstddef>
#include <string>
#include <string_view>

namespace gneiss {

// Kafka's strings are UTF-8, and many clients end on an answer that is not. Text from outside
// therefore passes here before it is kept. Threads: any.

inline constexpr std::string_view kReplacementCharacter = "\xef\xbf\xbd";  // U+FFFD

// Whether `text` is UTF-8 without surrogates, overlong forms or codes above U+10FFFF.
bool IsUtf8(std::string_view text);

// `text` with `replacement` for each run of bytes that is none, as Java's decoder divides them.
std::string ReplaceInvalidUtf8(std::string_view text,
                               std::string_view replacement = kReplacementCharacter);

// The same in at most `bytes_max` bytes, which `text` keeps to: "?" stands for the wrong bytes
// where the replacement character, which is longer than most of them, would not fit.
std::string MendedUtf8(std::string_view text, std::size_t bytes_max);

// The beginning of `text`, which is UTF-8: at most `bytes_max` bytes, and no character in part.
std::string_view Utf8Prefix(std::string_view text, std::size_t bytes_max);

// REQUIRES: `code` is no surrogate and at most 0x10ffff.
void AppendUtf8(char32_t code, std::string& out);

// Unpaired surrogates and an odd last byte become U+FFFD.
void AppendUtf16AsUtf8(std::string_view bytes, std::endian order, std::string& out);

// `text` as a part of one line of a log or a terminal: line ends, escape codes and characters that
// nobody sees are spelled out, as \n, \x1b and \u200b; so are bytes that are not UTF-8.
std::string PrintableText(std::string_view text);

}  // namespace gneiss
