// SPDX-License-Identifier: Apache-2.0
#include "server/security/scram_user.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "protocol/base/base64.h"
#include "server/base/text.h"
#include "server/security/hashes.h"
#include "server/security/sasl_login.h"
#include "server/security/scram.h"

namespace gneiss::server {
namespace {

std::unexpected<Error> NoUser(std::string why) {
  return Fail(Errc::kInvalidArgument, std::move(why));
}

// name=value,name="value, with a comma"
Result<std::map<std::string, std::string>> ParseArguments(std::string_view rest) {
  std::map<std::string, std::string> arguments;
  while (!rest.empty()) {
    const std::size_t equals = rest.find('=');
    if (equals == std::string_view::npos) return NoUser("each argument is name=value");
    const std::string name(Trim(rest.substr(0, equals)));
    rest.remove_prefix(equals + 1);
    const bool is_quoted = rest.starts_with('"');
    if (is_quoted) rest.remove_prefix(1);
    const std::size_t end = rest.find(is_quoted ? '"' : ',');
    if (is_quoted && end == std::string_view::npos) return NoUser("a quote is not closed");
    arguments[name] = rest.substr(0, end);
    rest.remove_prefix(std::min(end, rest.size()));
    if (is_quoted) rest.remove_prefix(1);
    if (rest.starts_with(',')) rest.remove_prefix(1);
  }
  return arguments;
}

std::optional<std::string> Take(std::map<std::string, std::string>& arguments, const char* name) {
  const auto found = arguments.find(name);
  if (found == arguments.end()) return std::nullopt;
  std::string value = std::move(found->second);
  arguments.erase(found);
  return value;
}

Result<int> Iterations(const std::optional<std::string>& text) {
  if (!text) return kScramIterationsMin;
  const auto iterations = ParseNumber<int>(*text);
  if (!iterations || *iterations < kScramIterationsMin || *iterations > kScramIterationsMax) {
    return NoUser("iterations must be from 4096 to 16384");
  }
  return *iterations;
}

}  // namespace

Result<ScramUser> ParseScramUser(std::string_view text) {
  const std::size_t bracket = text.find("=[");
  if (bracket == std::string_view::npos || !text.ends_with(']')) {
    return NoUser("a user is SCRAM-SHA-256=[name=NAME,password=PASSWORD]");
  }
  const std::optional<HashKind> hash = ScramHashOf(text.substr(0, bracket));
  if (!hash) return NoUser("the mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512");
  ScramUser user;
  user.mechanism = *hash == HashKind::kSha256 ? ScramMechanism::kSha256 : ScramMechanism::kSha512;
  text.remove_suffix(1);
  GNEISS_ASSIGN_OR_RETURN(auto arguments, ParseArguments(text.substr(bracket + 2)));
  user.name = Take(arguments, "name").value_or("");
  const std::optional<std::string> password = Take(arguments, "password");
  const std::optional<std::string> salted = Take(arguments, "saltedpassword");
  const std::optional<std::string> salt_text = Take(arguments, "salt");
  GNEISS_ASSIGN_OR_RETURN(const int iterations, Iterations(Take(arguments, "iterations")));
  if (!arguments.empty()) {
    return NoUser("there are name, password, iterations, salt and saltedpassword, but no " +
                  arguments.begin()->first);
  }
  if (user.name.empty()) return NoUser("the name is missing");
  const auto salt = salt_text ? FromBase64(*salt_text) : std::optional(ScramSalt());
  if (!salt || salt->empty()) return NoUser("the salt must be in Base64");
  if (password && !password->empty() && !salted) {
    user.credential = CredentialOf(user.mechanism, *password, *salt, iterations);
    return user;
  }
  const auto salted_bytes = salted && salt_text ? FromBase64(*salted) : std::nullopt;
  if (!salted_bytes || password) {
    return NoUser("give either a password, or saltedpassword and salt in Base64");
  }
  user.credential = CredentialOfSalted(user.mechanism, *salt, *salted_bytes, iterations);
  return user;
}

}  // namespace gneiss::server
