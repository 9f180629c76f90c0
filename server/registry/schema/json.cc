// SPDX-License-Identifier: Apache-2.0
#include "server/registry/schema/json.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "server/base/text.h"

namespace gneiss::registry {
namespace {

// Java orders by UTF-16 code units, which puts U+E000 to U+FFFF after the supplementary planes.
int Utf16Rank(char c) {
  const int byte = static_cast<unsigned char>(c);
  return byte == 0xee || byte == 0xef ? byte + 0x10 : byte;
}

}  // namespace

Json::Json() = default;
Json::Json(Kind kind, std::string text) : kind_(kind), text_(std::move(text)) {}
Json::Json(const Json& other) = default;
Json::Json(Json&& other) noexcept = default;
Json& Json::operator=(const Json& other) = default;
Json& Json::operator=(Json&& other) noexcept = default;
Json::~Json() = default;
bool Json::operator==(const Json& other) const = default;

Json Json::Bool(bool value) {
  Json json(Kind::kBool);
  json.true_ = value;
  return json;
}

Json Json::Integer(std::int64_t value) { return Number(std::to_string(value)); }
Json Json::Number(std::string text) { return Json(Kind::kNumber, std::move(text)); }
Json Json::String(std::string_view text) { return Json(Kind::kString, std::string(text)); }
Json Json::Array() { return Json(Kind::kArray); }
Json Json::Object() { return Json(Kind::kObject); }

bool Json::is_integer() const {
  return is_number() && text_.find_first_of(".eE") == std::string::npos;
}

std::optional<std::int64_t> Json::AsInt64() const {
  return is_number() ? server::ParseNumber<std::int64_t>(text_) : std::nullopt;
}

std::optional<double> Json::AsDouble() const {
  if (!is_number()) return std::nullopt;
  double value = 0;
  if (std::from_chars(text_.data(), text_.data() + text_.size(), value).ec == std::errc()) {
    return value;
  }
  return std::strtod(text_.c_str(), nullptr);  // tells overflow from underflow
}

void Json::SetAlternative(Json value) {
  alternative_ = std::make_shared<const Json>(std::move(value));
}

const Json* Json::Find(std::string_view key) const {
  for (const JsonMember& member : members_) {
    if (member.key == key) return &member.value;
  }
  return nullptr;
}

Json& Json::Set(std::string_view key, Json value) {
  const auto found = std::ranges::find(members_, key, &JsonMember::key);
  if (found == members_.end()) {
    members_.push_back({std::string(key), std::move(value)});
  } else {
    found->value = std::move(value);
  }
  return *this;
}

Json& Json::Append(Json item) {
  items_.push_back(std::move(item));
  return *this;
}

void Json::SortKeys() {
  for (Json& item : items_) item.SortKeys();
  for (JsonMember& member : members_) member.value.SortKeys();
  std::ranges::sort(members_, [](const JsonMember& a, const JsonMember& b) {
    return std::ranges::lexicographical_compare(a.key, b.key, {}, Utf16Rank, Utf16Rank);
  });
}

void AppendJson(const Json& value, std::string& out) {
  switch (value.kind()) {
    case Json::Kind::kNull:
      out += "null";
      break;
    case Json::Kind::kBool:
      out += value.is_true() ? "true" : "false";
      break;
    case Json::Kind::kNumber:
      out += value.text();
      break;
    case Json::Kind::kString:
      AppendJsonString(value.text(), out);
      break;
    case Json::Kind::kArray:
      out += '[';
      for (const Json& item : value.items()) {
        if (&item != value.items().data()) out += ',';
        AppendJson(item, out);
      }
      out += ']';
      break;
    case Json::Kind::kObject:
      out += '{';
      for (const JsonMember& member : value.members()) {
        if (&member != value.members().data()) out += ',';
        AppendJsonString(member.key, out);
        out += ':';
        AppendJson(member.value, out);
      }
      out += '}';
      break;
  }
}

std::string WriteJson(const Json& value) {
  std::string text;
  AppendJson(value, text);
  return text;
}

}  // namespace gneiss::registry
