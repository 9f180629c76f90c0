// SPDX-License-Identifier: Apache-2.0
#include "server/tools/name_filter.h"

#include <string>
#include <utility>

#include "server/tools/failure.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

JavaPattern Parse(std::string_view text) {
  std::string regex;
  for (const char c : TrimWhitespace(text)) {
    if (c != ' ') regex += c == ',' ? '|' : c;
  }
  const std::size_t begin = regex.find_first_not_of("\"'");  // property files may bring quotes
  regex.erase(0, begin);
  regex.erase(regex.find_last_not_of("\"'") + 1);
  std::optional<JavaPattern> pattern = JavaPattern::Parse(regex);
  if (!pattern) throw Failure("java.lang.RuntimeException", regex + " is an invalid regex.");
  return std::move(*pattern);
}

}  // namespace

NameFilter::NameFilter(std::string_view text) : pattern_(Parse(text)) {}

}  // namespace gneiss::tools
