// SPDX-License-Identifier: Apache-2.0
#include "server/tools/delimiter.h"

#include <re2/re2.h>

namespace gneiss::tools {

Delimiter::Delimiter(const std::string& pattern)
    : regex_(std::make_shared<RE2>(pattern, RE2::Quiet)) {
  if (pattern.size() == 1 || !regex_->ok() || RE2::FullMatch("", *regex_)) {
    regex_ = std::make_shared<RE2>(RE2::QuoteMeta(pattern), RE2::Latin1);
  }
}

std::vector<std::string_view> Delimiter::Split(std::string_view text) const {
  std::vector<std::string_view> fields;
  const re2::StringPiece whole(text.data(), text.size());
  re2::StringPiece match;
  std::size_t begin = 0;
  while (regex_->Match(whole, begin, text.size(), RE2::UNANCHORED, &match, 1) && !match.empty()) {
    const auto end = static_cast<std::size_t>(match.data() - text.data());
    fields.push_back(text.substr(begin, end - begin));
    begin = end + match.size();
  }
  fields.push_back(text.substr(begin));
  return fields;
}

}  // namespace gneiss::tools
