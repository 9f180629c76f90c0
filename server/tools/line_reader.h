// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/tools/delimiter.h"

namespace gneiss::tools {

// What kafka-console-producer sends. Nothing stands for null.
struct LineRecord {
  std::vector<std::pair<std::string, std::optional<std::string>>> headers;
  std::optional<std::string> key;
  std::optional<std::string> value;
};

// LineReader makes a record of each line, by the properties of --reader-property: parse.key,
// key.separator and so on.
class LineReader {
 public:
  explicit LineReader(const std::map<std::string, std::string>& properties);  // throws Failure

  // Throws Failure for a line without its separators, unless ignore.error is set.
  LineRecord Parse(std::string_view line);

 private:
  std::optional<std::string_view> Part(bool wanted, std::string_view line, std::size_t from,
                                       const std::string& separator, std::string_view name) const;
  void AddHeaders(std::string_view text, LineRecord& record) const;
  std::optional<std::string> OrNull(std::string_view text) const;

  bool parse_key_;
  bool parse_headers_;
  bool ignore_error_;
  std::string key_separator_;
  std::string headers_delimiter_;
  std::string headers_separator_;
  Delimiter headers_pattern_{headers_separator_};
  std::string headers_key_separator_;
  std::optional<std::string> null_marker_;
  std::size_t line_number_ = 0;
};

}  // namespace gneiss::tools
