// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/registry/avro/types.h"

// The values of logical types as people write them. No conversion rounds.
namespace gneiss::registry::avro {

// None, too, if it is unknown or invalid, which Avro ignores.
std::optional<LogicalType> FindLogicalType(const Type& type);
// For errors: the name and what it takes.
std::string DescribeLogicalType(const LogicalType& logical);

// Dates and times are ISO 8601. One that has no such text stays a number.
Json LogicalIntegerToJson(const LogicalType& logical, std::int64_t value);
std::optional<std::int64_t> ParseLogicalInteger(const LogicalType& logical,
                                                const std::string& text);

// A decimal is a number, or {"hex":...} if it is invalid for its type. A UUID is text, and a
// duration is {"months":1,"days":2,"milliseconds":3}. REQUIRES: a fixed has its size.
Json LogicalBytesToJson(const LogicalType& logical, std::string_view bytes);
// `size` is that of a fixed.
std::optional<std::string> ParseLogicalBytes(const LogicalType& logical, std::size_t size,
                                             const Json& value);
// What either conversion costs of a WorkBudget.
std::size_t LogicalBytesSteps(std::size_t size);

}  // namespace gneiss::registry::avro
