// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/result.h"

namespace gneiss::server::console {

// How the bytes of a key or value are read. Numbers are big-endian, as Kafka's serializers write
// them, and a UUID has 16 bytes.
enum class FieldFormat { kAuto, kSchema, kText, kHex, kShort, kInt, kLong, kFloat, kDouble, kUuid };

// `what` is for the error.
Result<FieldFormat> ParseFieldFormat(std::string_view name, const std::string& what);
std::string_view FieldFormatName(FieldFormat format);
inline bool IsFixedWidth(FieldFormat format) { return format >= FieldFormat::kShort; }
inline bool UsesSchemas(FieldFormat format) { return format <= FieldFormat::kSchema; }

// REQUIRES: IsFixedWidth(format).
Result<std::string> FixedWidthToText(FieldFormat format, std::string_view bytes);
// None if `text` is not of that format, or if the format uses schemas.
std::optional<std::string> TextToBytes(FieldFormat format, std::string_view text);

// UTF-8 whose only control characters are white space and those of terminal output.
bool IsPrintableText(std::string_view bytes);
// The number in 4 or 8 bytes that are not text.
std::optional<std::string> GuessInteger(std::string_view bytes);

}  // namespace gneiss::server::console
