// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <boost/json/basic_parser_impl.hpp>
#include <map>
#include <utility>

#include "server/registry/schema/json.h"
#include "server/registry/schema/limits.h"

namespace gneiss::registry {
namespace {

// A handler of Boost.JSON's parser. The values of unfinished arrays and objects wait on a stack.
class JsonBuilder {
 public:
  using Code = boost::system::error_code;
  using Text = boost::json::string_view;

  static constexpr std::size_t max_array_size = SIZE_MAX;
  static constexpr std::size_t max_object_size = SIZE_MAX;
  static constexpr std::size_t max_key_size = SIZE_MAX;
  static constexpr std::size_t max_string_size = SIZE_MAX;

  JsonBuilder() {
    values_.reserve(kUsualMembers);
    keys_.reserve(kUsualMembers);
  }

  Json TakeDocument() { return std::move(values_.back()); }

  bool on_document_begin(Code&) { return true; }
  bool on_document_end(Code&) { return true; }
  bool on_array_begin(Code&) { return true; }
  bool on_object_begin(Code&) { return true; }
  bool on_comment_part(Text, Code&) { return true; }
  bool on_comment(Text, Code&) { return true; }
  bool on_key_part(Text part, std::size_t, Code&) { return Collect(part); }
  bool on_string_part(Text part, std::size_t, Code&) { return Collect(part); }
  bool on_number_part(Text part, Code&) { return Collect(part); }
  // NOLINTNEXTLINE(readability-identifier-naming): named by Boost.JSON
  bool on_int64(std::int64_t, Text last, Code& code) { return PushNumber(last, code); }
  // NOLINTNEXTLINE(readability-identifier-naming): named by Boost.JSON
  bool on_uint64(std::uint64_t, Text last, Code& code) { return PushNumber(last, code); }
  bool on_double(double, Text last, Code& code) { return PushNumber(last, code); }
  bool on_bool(bool value, Code& code) { return Push(Json::Bool(value), code); }
  bool on_null(Code& code) { return Push(Json(), code); }
  bool on_string(Text last, std::size_t, Code& code) {
    return Push(Json::String(TakeToken(last)), code);
  }

  bool on_key(Text last, std::size_t, Code&) {
    keys_.push_back(TakeToken(last));
    return true;
  }

  bool on_array_end(std::size_t count, Code& code) {
    Json array = Json::Array();
    array.items().reserve(count);
    const std::size_t first = values_.size() - count;
    for (std::size_t i = 0; i < count; ++i) array.Append(std::move(values_[first + i]));
    values_.resize(first);
    return Push(std::move(array), code);
  }

  bool on_object_end(std::size_t count, Code& code) {
    Json object = Json::Object();
    std::vector<JsonMember>& members = object.members();
    members.reserve(count);
    std::map<std::string_view, std::size_t> positions;
    for (std::size_t left = count; left > 0; --left) {
      const std::string& key = keys_[keys_.size() - left];
      Json& value = values_[values_.size() - left];
      if (count <= kLinearSearchMax) {
        object.Set(key, std::move(value));
      } else if (const auto [entry, is_new] = positions.emplace(key, members.size()); is_new) {
        members.push_back({key, std::move(value)});
      } else {
        members[entry->second].value = std::move(value);
      }
    }
    keys_.resize(keys_.size() - count);
    values_.resize(values_.size() - count);
    return Push(std::move(object), code);
  }

 private:
  static constexpr std::size_t kUsualMembers = 10;
  static constexpr std::size_t kLinearSearchMax = 32;

  bool Collect(Text part) {
    token_.append(part.data(), part.size());
    return true;
  }

  std::string TakeToken(Text last) {
    Collect(last);
    return std::exchange(token_, {});
  }

  bool PushNumber(Text last, Code& code) { return Push(Json::Number(TakeToken(last)), code); }

  bool Push(Json&& value, Code& code) {
    values_.push_back(std::move(value));
    if (++value_count_ <= kJsonValuesMax) return true;
    code = boost::json::error::array_too_large;
    return false;
  }

  std::vector<Json> values_;
  std::vector<std::string> keys_;
  std::string token_;
  std::size_t value_count_ = 0;
};

std::string DescribeJsonError(const boost::system::error_code& code, std::string_view parsed) {
  if (code == boost::json::error::too_deep) {
    return "the JSON is nested more than " + std::to_string(kJsonDepthMax) + " levels deep";
  }
  if (code == boost::json::error::array_too_large) {
    return "the JSON has more than " + std::to_string(kJsonValuesMax) + " values";
  }
  const std::size_t line_start = parsed.rfind('\n') + 1;
  return "invalid JSON at line " + std::to_string(std::ranges::count(parsed, '\n') + 1) +
         ", column " + std::to_string(parsed.size() - line_start + 1) + ": " + code.message();
}

}  // namespace

Result<Json> ParseJson(std::string_view text, JsonSyntax syntax) {
  if (text.empty()) return Fail(Errc::kMalformed, "invalid JSON: the text is empty");
  boost::json::parse_options options;
  options.max_depth = kJsonDepthMax;
  options.allow_comments = syntax.comments;
  boost::json::basic_parser<JsonBuilder> parser(options);
  boost::system::error_code code;
  const std::size_t parsed = parser.write_some(false, text.data(), text.size(), code);
  if (!code && parsed < text.size() && !syntax.trailing_text) code = boost::json::error::extra_data;
  if (code) return Fail(Errc::kMalformed, DescribeJsonError(code, text.substr(0, parsed)));
  return parser.handler().TakeDocument();
}

}  // namespace gneiss::registry
