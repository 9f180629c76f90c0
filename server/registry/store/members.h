// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "server/registry/schema/json.h"

namespace gneiss::registry {

// Reading requests and records as leniently as Jackson does.

const Json& MemberOf(const Json& object, std::string_view key);   // null if it is absent
std::optional<std::int32_t> CoerceToInt32(const Json& value);     // of a number or a string
std::optional<bool> CoerceToBool(const Json& value);              // of a boolean or a string
std::optional<std::string_view> CoerceToText(const Json& value);  // of any scalar but null

}  // namespace gneiss::registry
