// SPDX-License-Identifier: Apache-2.0
#include "server/security/principal_rules.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <re2/re2.h>

#include "server/base/text.h"

namespace gneiss::server {

struct PrincipalRules::Rule {
  std::unique_ptr<re2::RE2> pattern;  // null: DEFAULT
  std::string replacement;            // $1 stands for the first group
  char letters = ' ';                 // L or U
};

namespace {

constexpr std::string_view kForm =
    "each rule is RULE:pattern/replacement/, with L or U after it if wanted, or DEFAULT";

std::unexpected<Error> NoRule(std::string_view why) {
  return Fail(Errc::kInvalidArgument, std::string(why));
}

// Takes what is before the next slash that has no backslash, and the slash.
std::optional<std::string> TakePart(std::string_view& rest) {
  std::string part;
  while (!rest.empty() && rest.front() != '/') {
    const std::size_t length = rest.front() == '\\' && rest.size() > 1 ? 2 : 1;
    part += rest.substr(0, length);
    rest.remove_prefix(length);
  }
  if (rest.empty()) return std::nullopt;
  rest.remove_prefix(1);
  return part;
}

// Java's notation: $1 is a group, a backslash takes the next character as it is.
std::string Expand(std::string_view replacement, const std::vector<re2::StringPiece>& groups) {
  std::string text;
  for (std::size_t i = 0; i < replacement.size(); ++i) {
    const char c = replacement[i];
    const char next = i + 1 < replacement.size() ? replacement[i + 1] : '\0';
    const auto group = static_cast<std::size_t>(next - '0');
    if (c == '$' && next >= '0' && next <= '9' && group < groups.size()) {
      text.append(groups[group].data(), groups[group].size());
      ++i;
    } else if (c == '\\' && next != '\0') {
      text += next;
      ++i;
    } else {
      text += c;
    }
  }
  return text;
}

}  // namespace

PrincipalRules::PrincipalRules() = default;
PrincipalRules::PrincipalRules(PrincipalRules&&) noexcept = default;
PrincipalRules& PrincipalRules::operator=(PrincipalRules&&) noexcept = default;
PrincipalRules::~PrincipalRules() = default;

Result<PrincipalRules> PrincipalRules::Parse(std::string_view text) {
  constexpr std::string_view kDefault = "DEFAULT";
  constexpr std::string_view kRule = "RULE:";
  PrincipalRules rules;
  std::string_view rest = Trim(text);
  while (!rest.empty()) {
    Rule rule;
    if (rest.starts_with(kDefault)) {
      rest.remove_prefix(kDefault.size());
    } else if (rest.starts_with(kRule)) {
      rest.remove_prefix(kRule.size());
      const std::optional<std::string> pattern = TakePart(rest);
      const std::optional<std::string> replacement = TakePart(rest);
      if (!pattern || !replacement) return NoRule(kForm);
      re2::RE2::Options options;
      options.set_log_errors(false);
      rule.pattern = std::make_unique<re2::RE2>(*pattern, options);
      if (!rule.pattern->ok()) return NoRule("the pattern " + *pattern + " cannot be read");
      rule.replacement = *replacement;
      if (rest.starts_with('L') || rest.starts_with('U')) {
        rule.letters = rest.front();
        rest.remove_prefix(1);
      }
    } else {
      return NoRule(kForm);
    }
    rules.rules_.push_back(std::move(rule));
    rest = Trim(rest);
    if (rest.empty()) break;
    if (!rest.starts_with(',')) return NoRule(kForm);
    rest = Trim(rest.substr(1));
  }
  return rules;
}

std::optional<std::string> PrincipalRules::NameOf(const std::string& distinguished_name) const {
  for (const Rule& rule : rules_) {
    if (rule.pattern == nullptr) return distinguished_name;
    std::vector<re2::StringPiece> groups(
        static_cast<std::size_t>(rule.pattern->NumberOfCapturingGroups()) + 1);
    if (!rule.pattern->Match(distinguished_name, 0, distinguished_name.size(),
                             re2::RE2::ANCHOR_BOTH, groups.data(),
                             static_cast<int>(groups.size()))) {
      continue;
    }
    const std::string name = Expand(rule.replacement, groups);
    if (rule.letters == 'L') return LowerCase(name);
    return rule.letters == 'U' ? UpperCase(name) : name;
  }
  return std::nullopt;
}

}  // namespace gneiss::server
