// SPDX-License-Identifier: Apache-2.0
#include "server/registry/avro/values.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <utility>

#include "protocol/base/java_double.h"
#include "protocol/base/text.h"

namespace gneiss::registry::avro {
namespace {

std::optional<double> ParseDouble(std::string_view text) {
  double number = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number);
  return error == std::errc() && stop == end ? std::optional(number) : std::nullopt;
}

bool IsValidRecordDefault(const Type& record, const Json& value, WorkBudget& budget) {
  if (!value.is_object() || !budget.Spend(record.fields.size() + value.members().size())) {
    return false;
  }
  auto missing =
      std::ranges::count_if(record.fields, [](const Field& field) { return !field.default_value; });
  for (const JsonMember& member : value.members()) {
    const auto position = record.Find(member.key);
    if (!position) continue;
    const Field& field = record.fields[*position];
    if (!IsValidDefault(*field.type, member.value, budget)) return false;
    if (!field.default_value) --missing;
  }
  return missing == 0;
}

}  // namespace

Json DoubleToJson(double number) {
  return std::isfinite(number) ? Json::Number(JavaDouble(number))
                               : Json::String(JavaDouble(number));
}

Json FloatToJson(float number) {
  // By way of the float's shortest digits; widening would turn 0.1 into 0.10000000149011612.
  std::array<char, 32> digits{};
  char* const end = std::to_chars(digits.data(), digits.data() + digits.size(), number,
                                  std::chars_format::scientific)
                        .ptr;
  return DoubleToJson(ParseDouble({digits.data(), end}).value_or(number));
}

std::optional<double> JsonToDouble(const Json& value) {
  if (!value.is_string()) return value.AsDouble();
  std::string_view text = Trim(value.text());
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  if (text == "NaN" || text == "Infinity" || text == "-Infinity") return ParseDouble(text);
  if (!text.empty() && std::string_view("fFdD").contains(text.back())) text.remove_suffix(1);
  const std::optional<double> number = ParseDouble(text);
  return number && std::isfinite(*number) ? number : std::nullopt;
}

std::optional<std::int64_t> JsonToInteger(const Json& value, Kind kind) {
  const std::optional<std::int64_t> number = value.AsInt64();
  if (number && kind == Kind::kInt && !std::in_range<std::int32_t>(*number)) return std::nullopt;
  return number;
}

void CanonicalizeNumbers(Json& value, WorkBudget& budget) {
  if (!budget.Spend(2)) return;
  if (value.is_integer()) {
    if (value.text() == "-0") value = Json::Integer(0);
  } else if (const std::optional<double> number = value.AsDouble()) {
    value = DoubleToJson(*number);
  }
  for (Json& item : value.items()) CanonicalizeNumbers(item, budget);
  for (JsonMember& member : value.members()) CanonicalizeNumbers(member.value, budget);
}

bool IsValidDefault(const Type& type, const Json& value, WorkBudget& budget) {
  const WorkBudget::Level level(budget);
  if (!budget.Spend(value.is_number() ? value.text().size() / 16 : 0)) return false;
  const auto is_element = [&](const Json& item) {
    return IsValidDefault(*type.element, item, budget);
  };
  switch (type.kind) {
    case Kind::kNull:
      return value.is_null();
    case Kind::kBoolean:
      return value.is_bool();
    case Kind::kInt:
    case Kind::kLong:
      return JsonToInteger(value, type.kind).has_value();
    case Kind::kFloat:
    case Kind::kDouble:
      return value.is_number();
    case Kind::kBytes:
    case Kind::kString:
    case Kind::kEnum:
    case Kind::kFixed:
      return value.is_string();
    case Kind::kArray:
      return value.is_array() && std::ranges::all_of(value.items(), is_element);
    case Kind::kMap:
      return value.is_object() &&
             std::ranges::all_of(value.members(), is_element, &JsonMember::value);
    case Kind::kUnion:
      return std::ranges::any_of(type.branches, [&](const Type* branch) {
        return IsValidDefault(*branch, value, budget);
      });
    case Kind::kRecord:
      return IsValidRecordDefault(type, value, budget);
  }
  std::unreachable();
}

}  // namespace gneiss::registry::avro
