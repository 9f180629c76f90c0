// SPDX-License-Identifier: Apache-2.0
#include "server/registry/json_schema/patterns.h"

#include <re2/re2.h>

#include <algorithm>

#include "server/registry/json_schema/node.h"

namespace gneiss::registry::json_schema {
namespace {

constexpr std::size_t kPatternBytesMax = 1000;
constexpr int kPatternMemoryBytesMax = 256 << 10;
constexpr std::size_t kCompileSteps = 10'000;
constexpr std::size_t kCompileStepsPerByte = 200;  // three bytes can name a Unicode class

}  // namespace

bool IsWellFormedPattern(std::string_view pattern) {
  if (pattern.find_first_of("*+?") == 0) return false;
  int open_groups = 0;
  bool in_class = false;
  for (std::size_t i = 0; i < pattern.size() && open_groups >= 0; ++i) {
    const char c = pattern[i];
    if (c == '\\') {
      if (++i == pattern.size()) return false;
      if (pattern[i] == 'Q') i = std::min(pattern.find("\\E", i), pattern.size());
    } else if (in_class) {
      if (c == '[') return true;  // dialects differ on where such a class ends
      in_class = c != ']';
    } else if (c == '[') {
      if (pattern.substr(i).starts_with("[]") || pattern.substr(i).starts_with("[^]")) return true;
      in_class = true;
    } else if (c == '(' || c == ')') {
      open_groups += c == '(' ? 1 : -1;
    }
  }
  return open_groups == 0 && !in_class;
}

std::optional<bool> PatternCache::Search(const std::string& pattern, const std::string& text,
                                         WorkBudget& budget) {
  if (!budget.Spend() || pattern.size() > kPatternBytesMax) return std::nullopt;
  std::shared_ptr<const re2::RE2>& regex = compiled_[pattern];
  if (!regex) {
    re2::RE2::Options options(re2::RE2::Quiet);
    options.set_max_mem(kPatternMemoryBytesMax);
    regex = std::make_shared<const re2::RE2>(pattern, options);
    budget.Spend(kCompileSteps + kCompileStepsPerByte * pattern.size());
  }
  if (!regex->ok()) return std::nullopt;
  const auto instructions = static_cast<std::size_t>(regex->ProgramSize());
  if (!budget.Spend(instructions * text.size() / kBytesPerStep)) return std::nullopt;
  return re2::RE2::PartialMatch(text, *regex);
}

}  // namespace gneiss::registry::json_schema
