// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/field_format.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <utility>

#include "protocol/base/hex.h"
#include "protocol/base/utf8.h"
#include "server/base/text.h"
#include "server/registry/store/entry.h"

namespace gneiss::server::console {
namespace {

// In the order of FieldFormat.
constexpr std::string_view kFieldFormatNames[] = {"auto", "schema", "text",  "hex",    "short",
                                                  "int",  "long",   "float", "double", "uuid"};

// Converts between big-endian and the machine's order.
std::string SwappedIfLittleEndian(std::string bytes) {
  if (std::endian::native == std::endian::little) std::ranges::reverse(bytes);
  return bytes;
}

std::unexpected<Error> WrongWidth(std::size_t expected, std::string_view bytes) {
  return Fail(Errc::kMalformed, "expected " + std::to_string(expected) + " bytes, found " +
                                    std::to_string(bytes.size()));
}

template <class Number>
Result<std::string> NumberToText(std::string_view bytes) {
  Number number{};
  if (bytes.size() != sizeof number) return WrongWidth(sizeof number, bytes);
  SwappedIfLittleEndian(std::string(bytes)).copy(reinterpret_cast<char*>(&number), sizeof number);
  char digits[32];
  return std::string(digits, std::to_chars(digits, std::end(digits), number).ptr);
}

template <class Number>
std::optional<std::string> NumberToBytes(std::string_view text) {
  text = TrimWhitespace(text);
  Number number{};
  const auto [stop, error] = std::from_chars(text.begin(), text.end(), number);
  if (error != std::errc() || stop != text.end()) return std::nullopt;
  return SwappedIfLittleEndian({reinterpret_cast<const char*>(&number), sizeof number});
}

Result<std::string> UuidToText(std::string_view bytes) {
  Uuid id;
  if (bytes.size() != id.bytes.size()) return WrongWidth(id.bytes.size(), bytes);
  bytes.copy(reinterpret_cast<char*>(id.bytes.data()), id.bytes.size());
  return JavaUuidText(id);
}

std::optional<std::string> UuidToBytes(std::string_view text) {
  const std::optional<Uuid> id = registry::ParseGuid(TrimWhitespace(text));
  if (!id) return std::nullopt;
  return std::string(reinterpret_cast<const char*>(id->bytes.data()), id->bytes.size());
}

}  // namespace

Result<FieldFormat> ParseFieldFormat(std::string_view name, const std::string& what) {
  const auto* const found = std::ranges::find(kFieldFormatNames, name);
  if (found != std::end(kFieldFormatNames))
    return static_cast<FieldFormat>(found - kFieldFormatNames);
  return Fail(Errc::kInvalidArgument, what + " must be one of " + Join(kFieldFormatNames, ", "));
}

std::string_view FieldFormatName(FieldFormat format) {
  return kFieldFormatNames[std::to_underlying(format)];
}

Result<std::string> FixedWidthToText(FieldFormat format, std::string_view bytes) {
  if (format == FieldFormat::kShort) return NumberToText<std::int16_t>(bytes);
  if (format == FieldFormat::kInt) return NumberToText<std::int32_t>(bytes);
  if (format == FieldFormat::kLong) return NumberToText<std::int64_t>(bytes);
  if (format == FieldFormat::kFloat) return NumberToText<float>(bytes);
  if (format == FieldFormat::kDouble) return NumberToText<double>(bytes);
  return UuidToText(bytes);
}

std::optional<std::string> TextToBytes(FieldFormat format, std::string_view text) {
  if (format == FieldFormat::kText) return std::string(text);
  if (format == FieldFormat::kHex) return FromHex(text);
  if (format == FieldFormat::kShort) return NumberToBytes<std::int16_t>(text);
  if (format == FieldFormat::kInt) return NumberToBytes<std::int32_t>(text);
  if (format == FieldFormat::kLong) return NumberToBytes<std::int64_t>(text);
  if (format == FieldFormat::kFloat) return NumberToBytes<float>(text);
  if (format == FieldFormat::kDouble) return NumberToBytes<double>(text);
  if (format == FieldFormat::kUuid) return UuidToBytes(text);
  return std::nullopt;
}

bool IsPrintableText(std::string_view bytes) {
  // Binary formats begin with a tag or a length, which may look like a terminal's character.
  constexpr std::size_t kBinaryHeadBytes = 4;
  const auto is_among = [](char c, std::string_view set) { return set.contains(c); };
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    const char c = bytes[i];
    if (static_cast<std::uint8_t>(c) >= ' ' || is_among(c, "\t\n\r")) continue;
    if (i >= kBinaryHeadBytes && is_among(c, "\a\b\v\f\x1b")) continue;
    if (c != '\x1b' || i + 1 == bytes.size() || !is_among(bytes[i + 1], "[](")) return false;
  }
  return IsUtf8(bytes);
}

std::optional<std::string> GuessInteger(std::string_view bytes) {
  if ((bytes.size() != 4 && bytes.size() != 8) || IsPrintableText(bytes)) return std::nullopt;
  return *FixedWidthToText(bytes.size() == 4 ? FieldFormat::kInt : FieldFormat::kLong, bytes);
}

}  // namespace gneiss::server::console
