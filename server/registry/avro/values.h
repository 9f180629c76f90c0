// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>

#include "server/registry/avro/types.h"
#include "server/registry/schema/json.h"
#include "server/registry/schema/limits.h"

namespace gneiss::registry::avro {

// JSON values as Avro's Java library reads and writes them.

// NaN and the infinities become strings.
Json DoubleToJson(double number);
Json FloatToJson(float number);
// A number, or a string that holds one, "NaN" or "Infinity".
std::optional<double> JsonToDouble(const Json& value);
// An integer in the range of `kind`, which is kInt or kLong.
std::optional<std::int64_t> JsonToInteger(const Json& value, Kind kind);

// Rewrites the numbers at any depth: 1.50 becomes 1.5, 1e3 becomes 1000.0.
void CanonicalizeNumbers(Json& value, WorkBudget& budget);

// As in Java, any string passes for an enum or a fixed. False, too, if the budget is exceeded.
bool IsValidDefault(const Type& type, const Json& value, WorkBudget& budget);

}  // namespace gneiss::registry::avro
