// SPDX-License-Identifier: Apache-2.0
#include "server/tools/line_reader.h"

#include "server/tools/failure.h"
#include "server/tools/properties.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

bool IsTrue(const Properties& properties, const std::string& name) {
  const std::string value = LowerCase(TrimWhitespace(ValueOf(properties, name, "false")));
  if (value == "true" || value == "false") return value == "true";
  throw IllegalArgument(name + " must be true or false");
}

Failure WrongLine(std::string message) {
  return {"org.apache.kafka.common.KafkaException", std::move(message)};
}

void CheckDifferent(std::string_view a_name, const std::optional<std::string>& a,
                    std::string_view b_name, const std::string& b) {
  if (a != b) return;
  throw WrongLine(std::string(a_name) + " and " + std::string(b_name) + " may not be equal");
}

}  // namespace

LineReader::LineReader(const Properties& properties)
    : parse_key_(IsTrue(properties, "parse.key")),
      parse_headers_(IsTrue(properties, "parse.headers")),
      ignore_error_(IsTrue(properties, "ignore.error")),
      key_separator_(ValueOf(properties, "key.separator", "\t")),
      headers_delimiter_(ValueOf(properties, "headers.delimiter", "\t")),
      headers_separator_(ValueOf(properties, "headers.separator", ",")),
      headers_key_separator_(ValueOf(properties, "headers.key.separator", ":")) {
  RefuseNearMisses(properties, {"parse.key", "parse.headers", "key.separator", "headers.delimiter",
                                "headers.separator", "headers.key.separator", "null.marker"});
  if (const auto marker = properties.find("null.marker"); marker != properties.end()) {
    null_marker_ = marker->second;
  }
  CheckDifferent("headers.delimiter", headers_delimiter_, "headers.separator", headers_separator_);
  CheckDifferent("headers.delimiter", headers_delimiter_, "headers.key.separator",
                 headers_key_separator_);
  CheckDifferent("headers.separator", headers_separator_, "headers.key.separator",
                 headers_key_separator_);
  CheckDifferent("null.marker", null_marker_, "key.separator", key_separator_);
  CheckDifferent("null.marker", null_marker_, "headers.separator", headers_separator_);
  CheckDifferent("null.marker", null_marker_, "headers.delimiter", headers_delimiter_);
  CheckDifferent("null.marker", null_marker_, "headers.key.separator", headers_key_separator_);
}

std::optional<std::string_view> LineReader::Part(bool wanted, std::string_view line,
                                                 std::size_t from, const std::string& separator,
                                                 std::string_view name) const {
  if (!wanted) return std::nullopt;
  const std::size_t end = line.find(separator, from);
  if (end != std::string_view::npos) return line.substr(from, end - from);
  if (ignore_error_) return std::nullopt;
  throw WrongLine("No " + std::string(name) + " found on line number " +
                  std::to_string(line_number_) + ": '" + std::string(line) + "'");
}

std::optional<std::string> LineReader::OrNull(std::string_view text) const {
  return text == null_marker_ ? std::nullopt : std::optional(std::string(text));
}

void LineReader::AddHeaders(std::string_view text, LineRecord& record) const {
  std::vector<std::string_view> pairs = headers_pattern_.Split(text);
  // Java drops the empty fields that follow separators at the end.
  while (!text.empty() && !pairs.empty() && pairs.back().empty()) pairs.pop_back();
  for (const std::string_view pair : pairs) {
    const std::size_t middle = pair.find(headers_key_separator_);
    if (middle == std::string_view::npos) {
      if (!ignore_error_) {
        throw WrongLine("No header key separator found in pair '" + std::string(pair) +
                        "' on line number " + std::to_string(line_number_));
      }
      record.headers.emplace_back(pair, std::nullopt);
      continue;
    }
    const std::string_view key = pair.substr(0, middle);
    if (key == null_marker_) {
      throw WrongLine("Header keys should not be equal to the null marker '" + *null_marker_ +
                      "' as they can't be null");
    }
    record.headers.emplace_back(key, OrNull(pair.substr(middle + headers_key_separator_.size())));
  }
}

LineRecord LineReader::Parse(std::string_view line) {
  ++line_number_;
  LineRecord record;
  std::size_t at = 0;
  const auto headers = Part(parse_headers_, line, at, headers_delimiter_, "headers delimiter");
  if (headers) {
    at += headers->size() + headers_delimiter_.size();
    if (*headers != null_marker_) AddHeaders(*headers, record);
  }
  const auto key = Part(parse_key_, line, at, key_separator_, "key separator");
  if (key) {
    at += key->size() + key_separator_.size();
    record.key = OrNull(*key);
  }
  record.value = OrNull(line.substr(at));
  return record;
}

}  // namespace gneiss::tools
