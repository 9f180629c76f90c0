// SPDX-License-Identifier: Apache-2.0
#include "server/security/kerberos_name_rules.h"

#include <re2/re2.h>

#include <optional>
#include <utility>

#include "server/base/text.h"

namespace gneiss::server {
namespace {

// Java's $1 is RE2's \1. In Java a backslash takes the next character as it is.
std::string AsRe2Rewrite(std::string_view java) {
  std::string rewrite;
  for (std::size_t i = 0; i < java.size(); ++i) {
    const bool is_escaped = java[i] == '\\' && i + 1 < java.size();
    const char c = java[is_escaped ? ++i : i];
    if (c == '\\') rewrite += '\\';
    rewrite += c == '$' && !is_escaped ? '\\' : c;
  }
  return rewrite;
}

}  // namespace

// RULE:[components:format](filter)s/from/to/g/L
struct KerberosNameRules::Rule {
  std::size_t components = 0;
  std::string format;  // $0 is the realm
  std::optional<RE2> filter;
  std::optional<RE2> from;
  std::string to;
  std::string global;
  std::string letter_case;

  bool Parse(const std::string& text) {
    static const RE2 kRule(
        R"(RULE:\[(\d):((?:[^\]$]|\$\d)*)\](\([^)]*\))?(s/([^/]*)/([^/]*)/(g)?)?/?([LU])?)");
    std::string group, substitution, pattern, error;
    if (!RE2::FullMatch(text, kRule, &components, &format, &group, &substitution, &pattern, &to,
                        &global, &letter_case) ||
        RE2::PartialMatch(format, R"(\$(\d\d|[^0-)" + std::to_string(components) + "])")) {
      return false;
    }
    to = AsRe2Rewrite(to);
    return (group.empty() || filter.emplace(group, RE2::Quiet).ok()) &&
           (substitution.empty() ||
            (from.emplace(pattern, RE2::Quiet).ok() && from->CheckRewriteString(to, &error)));
  }

  // `parts` are the realm and the components.
  std::optional<std::string> Apply(const std::vector<std::string>& parts) const {
    if (parts.size() != components + 1) return std::nullopt;
    std::string name;
    for (std::size_t i = 0; i < format.size(); ++i) {
      name += format[i] == '$' ? parts[static_cast<std::size_t>(format[++i] - '0')]
                               : format.substr(i, 1);
    }
    if (filter && !RE2::FullMatch(name, *filter)) return std::nullopt;
    if (from) name = Substitute(name, *from);
    if (letter_case.empty()) return name;
    return letter_case == "L" ? LowerCase(name) : UpperCase(name);
  }

  // Unlike RE2::GlobalReplace, Java also replaces an empty match right after another match.
  std::string Substitute(const std::string& name, const RE2& pattern) const {
    const int count = 1 + RE2::MaxSubmatch(to);
    std::vector<re2::StringPiece> groups(static_cast<std::size_t>(count));
    std::string result;
    std::size_t copied = 0;
    for (std::size_t at = 0; at <= name.size(); at = copied + (groups[0].empty() ? 1 : 0)) {
      if (!pattern.Match(name, at, name.size(), RE2::UNANCHORED, groups.data(), count)) break;
      const auto begin = static_cast<std::size_t>(groups[0].data() - name.data());
      result.append(name, copied, begin - copied);
      pattern.Rewrite(&result, to, groups.data(), count);
      copied = begin + groups[0].size();
      if (global.empty()) break;
    }
    return result + name.substr(copied);
  }
};

Result<KerberosNameRules> KerberosNameRules::Parse(std::string_view text,
                                                   std::string default_realm) {
  KerberosNameRules rules;
  rules.default_realm_ = std::move(default_realm);
  for (const std::string_view one : SplitList(text)) {
    const auto rule = one == "DEFAULT" ? nullptr : std::make_shared<Rule>();
    if (rule != nullptr && !rule->Parse(std::string(one))) {
      return Fail(
          Errc::kInvalidArgument,
          Quotable(one) + " is neither DEFAULT nor a valid RULE:[n:format](filter)s/from/to/");
    }
    rules.rules_.push_back(rule);
  }
  return rules;
}

Result<std::string> KerberosNameRules::UserOf(const std::string& principal) const {
  // A backslash escapes a separator, which would let one principal pass for another.
  static const RE2 kPrincipal(R"(([^/@\\]+)(?:/([^/@\\]+))?@([^/@\\]+))");
  std::string primary, instance, realm;
  if (!RE2::FullMatch(principal, kPrincipal, &primary, &instance, &realm))
    return Fail(Errc::kInvalidArgument, "the principal is not NAME@REALM or NAME/HOST@REALM");
  if (primary == "WELLKNOWN") return Fail(Errc::kInvalidArgument, "the ticket is anonymous");
  std::vector parts{realm, primary};
  if (!instance.empty()) parts.push_back(instance);
  for (const auto& rule : rules_) {
    if (rule == nullptr && realm == default_realm_) return primary;
    const auto user = rule == nullptr ? std::nullopt : rule->Apply(parts);
    if (!user) continue;
    if (!user->empty() && user->find_first_of("/@") == std::string::npos) return *user;
    return Fail(Errc::kInvalidArgument,
                "sasl.kerberos.principal.to.local.rules gives an empty name, or one with / or @");
  }
  return Fail(Errc::kInvalidArgument,
              "no rule in sasl.kerberos.principal.to.local.rules applies; the default realm is " +
                  (default_realm_.empty() ? "not set in krb5.conf" : default_realm_));
}

}  // namespace gneiss::server
