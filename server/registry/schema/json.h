// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/json_string.h"
#include "protocol/base/result.h"

namespace gneiss::registry {

struct JsonMember;

// A JSON value that keeps the order of members and the text of numbers. Accessors of another kind
// than the value's return nothing: false, "", no items, no members.
class Json {
 public:
  enum class Kind { kNull, kBool, kNumber, kString, kArray, kObject };

  Json();  // null
  Json(const Json& other);
  Json(Json&& other) noexcept;
  Json& operator=(const Json& other);
  Json& operator=(Json&& other) noexcept;
  ~Json();

  static Json Bool(bool value);
  static Json Integer(std::int64_t value);
  static Json Number(std::string text);  // `text` is a JSON number
  static Json String(std::string_view text);
  static Json Array();
  static Json Object();

  Kind kind() const { return kind_; }
  bool is_null() const { return kind_ == Kind::kNull; }
  bool is_bool() const { return kind_ == Kind::kBool; }
  bool is_number() const { return kind_ == Kind::kNumber; }
  bool is_string() const { return kind_ == Kind::kString; }
  bool is_array() const { return kind_ == Kind::kArray; }
  bool is_object() const { return kind_ == Kind::kObject; }
  bool is_integer() const;  // a number of any size without fraction and exponent
  bool is_true() const { return true_; }

  const std::string& text() const { return text_; }  // of a string or a number
  std::optional<std::int64_t> AsInt64() const;       // of an integer that fits
  std::optional<double> AsDouble() const;            // of a number; infinite if too large
  const std::vector<Json>& items() const { return items_; }
  std::vector<Json>& items() { return items_; }
  const std::vector<JsonMember>& members() const { return members_; }
  std::vector<JsonMember>& members() { return members_; }

  // What a scalar means if its schema does not take it as it is: 10115 in YAML may be text.
  const Json* alternative() const { return alternative_.get(); }
  void SetAlternative(Json value);

  // Find and Set search the members linearly. Set and Append return this value.
  const Json* Find(std::string_view key) const;
  Json& Set(std::string_view key, Json value);
  Json& Append(Json item);

  void SortKeys();  // at any depth
  // The order of members and the text of numbers count.
  bool operator==(const Json& other) const;

 private:
  explicit Json(Kind kind, std::string text = {});

  Kind kind_ = Kind::kNull;
  bool true_ = false;
  std::string text_;
  std::vector<Json> items_;
  std::vector<JsonMember> members_;
  std::shared_ptr<const Json> alternative_;
};

struct JsonMember {
  std::string key;
  Json value;

  bool operator==(const JsonMember&) const = default;
};

struct JsonSyntax {
  bool comments = false;
  bool trailing_text = false;  // what follows the value is ignored
};

// Within kJsonDepthMax and kJsonValuesMax. Of two members with one key, the first gives the
// position and the last the value.
Result<Json> ParseJson(std::string_view text, JsonSyntax syntax = {});

// As Jackson writes: no white space; only quotes, backslashes and control characters are escaped.
// Invalid UTF-8 becomes U+FFFD.
std::string WriteJson(const Json& value);
void AppendJson(const Json& value, std::string& out);

}  // namespace gneiss::registry
