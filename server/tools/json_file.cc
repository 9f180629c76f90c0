// SPDX-License-Identifier: Apache-2.0
#include "server/tools/json_file.h"

#include <utility>

#include <boost/json/stream_parser.hpp>

namespace gneiss::tools {

namespace json = boost::json;

json::value ParseJson(std::string_view text, std::string_view complaint) {
  boost::system::error_code error;
  json::parse_options lenient;
  lenient.allow_invalid_utf8 = true;
  json::stream_parser parser({}, lenient);
  const std::size_t used = parser.write_some(text.data(), text.size(), error);
  if (!error && !parser.done()) parser.finish(error);
  if (error) throw OperationFailed(std::string(complaint));
  if (text.find_first_not_of(" \t\r\n", used) != text.npos)
    throw OperationFailed("The JSON file has more text after its first value");
  return parser.release();
}

json::value ParseVersionedJson(std::string_view text) {
  json::value file = ParseJson(text);
  if (const json::value* const version = FindField(file, "version")) {
    const std::int64_t number = JsonLong(version, "version");
    if (number != 1) {
      throw OperationFailed("Not supported version field value " + std::to_string(number));
    }
  }
  return file;
}

const json::value* FindField(const json::value& parent, const char* name) {
  const json::object* const object = parent.if_object();
  return object == nullptr ? nullptr : object->if_contains(name);
}

std::int64_t JsonLong(const json::value* value, const std::string& name) {
  const std::int64_t* const number = value == nullptr ? nullptr : value->if_int64();
  if (number == nullptr) throw OperationFailed("Expected a whole number as \"" + name + "\"");
  return *number;
}

std::int32_t JsonId(const json::value* value, const std::string& name) {
  const std::int64_t number = JsonLong(value, name);
  if (!std::in_range<std::int32_t>(number)) {
    throw OperationFailed("There is no " + name + " " + std::to_string(number));
  }
  return static_cast<std::int32_t>(number);
}

std::string JsonString(const json::value* value, const std::string& name) {
  const json::string* const text = value == nullptr ? nullptr : value->if_string();
  if (text == nullptr) throw OperationFailed("Expected a text as \"" + name + "\"");
  return {text->data(), text->size()};
}

const json::array& JsonArray(const json::value* value, const std::string& name) {
  const json::array* const array = value == nullptr ? nullptr : value->if_array();
  if (array == nullptr) throw OperationFailed("Expected an array as \"" + name + "\"");
  return *array;
}

TopicPartition JsonPartition(const json::value& entry) {
  return {JsonString(FindField(entry, "topic"), "topic"),
          JsonId(FindField(entry, "partition"), "partition")};
}

}  // namespace gneiss::tools
