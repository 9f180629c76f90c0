// SPDX-License-Identifier: Apache-2.0
#include "server/registry/store/members.h"

#include <string>

#include "protocol/base/text.h"
#include "server/base/text.h"

namespace gneiss::registry {

const Json& MemberOf(const Json& object, std::string_view key) {
  static const Json* const kAbsent = new Json();
  const Json* const member = object.Find(key);
  return member != nullptr ? *member : *kAbsent;
}

std::optional<std::int32_t> CoerceToInt32(const Json& value) {
  return server::ParseNumber<std::int32_t>(value.text());
}

std::optional<bool> CoerceToBool(const Json& value) {
  const std::string text = LowerCase(CoerceToText(value).value_or(""));
  if (text != "true" && text != "false") return std::nullopt;
  return text == "true";
}

std::optional<std::string_view> CoerceToText(const Json& value) {
  if (value.is_bool()) return value.is_true() ? "true" : "false";
  if (value.is_string() || value.is_number()) return value.text();
  return std::nullopt;
}

}  // namespace gneiss::registry
