// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/field_filter.h"

#include <algorithm>
#include <compare>
#include <span>
#include <utility>

#include <re2/re2.h>

#include "server/base/text.h"
#include "server/registry/schema/json.h"

namespace gneiss::server::console {
namespace {

constexpr std::size_t kFieldFilterBytesMax = 1024;

// sign * 0.DIGITS * 10^exponent. A double would confuse long ids and amounts.
struct ExactNumber {
  int sign = 0;
  std::int64_t exponent = 0;
  std::string digits{};  // without zeros at either end

  static std::optional<ExactNumber> Parse(const std::string& text) {
    static const RE2 kNumber(R"(-?(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([-+]?\d{1,9}))?)");
    std::string whole, fraction, power;
    if (!RE2::FullMatch(text, kNumber, &whole, &fraction, &power)) return std::nullopt;
    const std::string all = whole + fraction;
    const std::size_t first = all.find_first_not_of('0');
    if (first == std::string::npos) return ExactNumber();
    return ExactNumber{text.starts_with('-') ? -1 : 1,
                       std::ssize(whole) - static_cast<std::int64_t>(first) +
                           ParseJavaNumber<std::int64_t>(power).value_or(0),
                       all.substr(first, all.find_last_not_of('0') + 1 - first)};
  }

  std::strong_ordering Compare(const ExactNumber& other) const {
    if (sign != other.sign) return sign <=> other.sign;
    const ExactNumber& left = sign < 0 ? other : *this;
    const ExactNumber& right = sign < 0 ? *this : other;
    return left.exponent == right.exponent ? left.digits <=> right.digits
                                           : left.exponent <=> right.exponent;
  }
};

std::partial_ordering CompareWithOperand(const registry::Json& field,
                                         const FieldCondition& condition) {
  const std::string& operand = condition.operand;
  if (const auto wanted = condition.is_quoted ? std::nullopt : ExactNumber::Parse(operand)) {
    // Also in a string, which is how Protobuf's JSON has 64-bit integers.
    if (const auto number = ExactNumber::Parse(field.text())) return number->Compare(*wanted);
  } else if (field.is_string()) {
    return field.text() <=> operand;
  } else if (!condition.is_quoted && registry::WriteJson(field) == operand) {
    return std::partial_ordering::equivalent;
  }
  return std::partial_ordering::unordered;
}

bool FieldSatisfies(const registry::Json& field, const FieldCondition& condition) {
  const std::string& comparison = condition.comparison;
  if (comparison == "~") return LowerCase(field.text()).contains(LowerCase(condition.operand));
  const std::partial_ordering order = CompareWithOperand(field, condition);
  if (comparison == "!=") return std::is_neq(order);
  return (std::is_eq(order) && comparison.contains('=')) ||
         (std::is_lt(order) && comparison.contains('<')) ||
         (std::is_gt(order) && comparison.contains('>'));
}

bool PathSatisfies(const registry::Json& json, std::span<const std::string> path,
                   const FieldCondition& condition, const FilteredField& source) {
  if (path.empty() && condition.comparison.empty()) return true;
  if (json.is_array()) {
    const auto& items = json.items();
    if (const auto index = path.empty() ? std::nullopt : ParseNumber<std::size_t>(path[0]))
      return *index < items.size() &&
             PathSatisfies(items[*index], path.subspan(1), condition, source);
    return std::ranges::any_of(items, [&](const registry::Json& item) {
      return PathSatisfies(item, path, condition, source);
    });
  }
  if (const registry::Json* const member = path.empty() ? nullptr : json.Find(path[0]))
    return PathSatisfies(*member, path.subspan(1), condition, source);
  // A path need not name the branch of a union: {"city": {"string": "Bern"}}.
  if (source.is_avro && json.members().size() == 1)
    return PathSatisfies(json.members()[0].value, path, condition, source);
  return path.empty() && FieldSatisfies(json, condition);
}

std::optional<std::string> ConsumeQuoted(re2::StringPiece& rest) {
  static const RE2 kDouble(R"(("(?:[^"\\]|\\.)*"))"), kSingle("'([^']*)'");
  std::string text;
  if (RE2::Consume(&rest, kSingle, &text)) return text;
  re2::StringPiece after = rest;
  if (!RE2::Consume(&after, kDouble, &text)) return std::nullopt;
  const Result<registry::Json> json = registry::ParseJson(text);
  if (!json) return std::nullopt;
  rest = after;
  return json->text();
}

bool ConsumeFieldPath(re2::StringPiece& rest, std::vector<std::string>& path) {
  static const RE2 kName(R"(([^\s.\[\]()=!<>~"'&|]+))"), kIndex(R"(\[(\d*)\*?\])"), kDot(R"(\.)");
  if (RE2::Consume(&rest, kDot)) path.emplace_back("value");
  do {
    std::optional<std::string> name = ConsumeQuoted(rest);
    if (!name && !RE2::Consume(&rest, kName, &name.emplace())) return false;
    path.push_back(std::move(*name));
    for (std::string index; RE2::Consume(&rest, kIndex, &index);) {
      if (!index.empty()) path.push_back(index);
    }
  } while (RE2::Consume(&rest, kDot));
  return true;
}

std::optional<FieldCondition> ConsumeCondition(re2::StringPiece& rest) {
  static const RE2 kComparison(R"(\s*(!=|<=?|>=?|==?|~)\s*)"), kWord(R"(([^\s"'=<>~&|][^\s&|]*))");
  FieldCondition condition;
  if (!ConsumeFieldPath(rest, condition.path)) return std::nullopt;
  const std::string& root = condition.path.front();
  condition.is_on_key = root == "key";
  if (condition.is_on_key || root == "value" || root == "$")
    condition.path.erase(condition.path.begin());
  if (!RE2::Consume(&rest, kComparison, &condition.comparison)) return condition;
  if (auto quoted = ConsumeQuoted(rest)) {
    condition.operand = std::move(*quoted);
    condition.is_quoted = true;
  } else if (!RE2::Consume(&rest, kWord, &condition.operand)) {
    return std::nullopt;
  }
  return condition;
}

registry::Json FieldAsJson(std::optional<std::string_view> text) {
  if (!text) return {};
  Result<registry::Json> json = registry::ParseJson(*text);
  return json ? std::move(*json) : registry::Json::String(*text);
}

}  // namespace

Result<FieldFilter> FieldFilter::Parse(std::string_view text) {
  text = TrimWhitespace(text);
  FieldFilter filter;
  if (text.empty()) return filter;
  if (text.size() > kFieldFilterBytesMax)
    return Fail(Errc::kInvalidArgument,
                "where is limited to " + std::to_string(kFieldFilterBytesMax) + " bytes");
  static const RE2 kAnd(R"((?i)\s+and\s+|\s*&&\s*)"), kOr(R"((?i)\s+or\s+|\s*\|\|\s*)");
  re2::StringPiece rest(text.data(), text.size());
  filter.alternatives_.emplace_back();
  while (auto condition = ConsumeCondition(rest)) {
    filter.alternatives_.back().push_back(std::move(*condition));
    if (rest.empty()) return filter;
    if (RE2::Consume(&rest, kAnd)) continue;
    if (!RE2::Consume(&rest, kOr)) break;
    filter.alternatives_.emplace_back();
  }
  const std::string place =
      rest.empty() ? "its end" : "'" + Quotable({rest.data(), rest.size()}) + "'";
  return Fail(Errc::kInvalidArgument,
              "where is invalid at " + place +
                  "; an example: customer.city = \"New York\" and total >= 19.9");
}

bool FieldFilter::Matches(const FilteredField& key, const FilteredField& value,
                          const std::function<bool()>& is_late) const {
  std::optional<registry::Json> key_json, value_json;
  const auto holds = [&](const FieldCondition& condition) {
    if (is_late && is_late()) return false;
    std::optional<registry::Json>& json = condition.is_on_key ? key_json : value_json;
    const FilteredField& source = condition.is_on_key ? key : value;
    if (!json) json = FieldAsJson(source.text);
    return PathSatisfies(*json, condition.path, condition, source);
  };
  return empty() || std::ranges::any_of(alternatives_, [&](const auto& conditions) {
           return std::ranges::all_of(conditions, holds);
         });
}

}  // namespace gneiss::server::console
