// SPDX-License-Identifier: Apache-2.0
// What clients send before anybody knows them, and the texts that say who may log in. The first
// byte chooses the reader.

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/base64.h"
#include "server/security/jaas_config.h"
#include "server/security/sasl_exchange.h"
#include "server/security/scram.h"

namespace gneiss::server {
namespace {

void Require(bool holds) {
  if (!holds) std::abort();
}

// Both tokens of a login, with a line end between them. Nobody knows the password.
void TryLogin(SaslMechanism mechanism, std::string_view tokens) {
  static const SaslSettings settings{.mechanisms = {}, .plain_passwords = {{"a", "secret"}}};
  static const ScramCredential credential{.salt = "salt",
                                          .stored_key = std::string(32, 'k'),
                                          .server_key = std::string(32, 's'),
                                          .iterations = kScramIterationsMin};
  static const ScramAccounts accounts{
      .users =
          [](const std::string& user, ScramMechanism) {
            return user == "a" ? std::optional(credential) : std::nullopt;
          },
      .tokens =
          [](const std::string& id, ScramMechanism) {
            const ScramToken token{.owner = "a",
                                   .credential = credential,
                                   .expires = std::numeric_limits<TimestampMs>::max()};
            return id == "t" ? std::optional(token) : std::nullopt;
          }};
  const auto exchange = SaslExchange::Begin(mechanism, settings, accounts, Clock::System());
  const std::size_t end = tokens.find('\n');
  if (!exchange->Answer(tokens.substr(0, end)) || end == std::string_view::npos) return;
  Require(exchange->user().empty());
  Require(!exchange->Answer(tokens.substr(end + 1)));
}

void ReadOne(std::uint8_t reader, std::string_view text) {
  switch (reader) {
    case 'j':
      (void)ParseJaasConfig(text);
      break;
    case 'f':
      (void)ParseJaasFile(text);
      break;
    case '1':
      if (const auto first = ParseScramClientFirst(text)) {
        Require(first->gs2_header + first->bare == text);
      }
      break;
    case '2':
      if (const auto final = ParseScramClientFinal(text)) {
        Require(text.starts_with(final->without_proof));
      }
      break;
    case 'b':
      if (const auto bytes = FromBase64(text)) Require(Base64(*bytes) == text);
      break;
    default:
      TryLogin(SaslMechanism::kScramSha256, text);
  }
}

}  // namespace
}  // namespace gneiss::server

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  gneiss::server::ReadOne(*data, {reinterpret_cast<const char*>(data) + 1, size - 1});
  return 0;
}
