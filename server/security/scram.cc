// SPDX-License-Identifier: Apache-2.0
#include "server/security/scram.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "protocol/base/base64.h"

namespace gneiss::server {
namespace {

std::unexpected<Error> NoScram(const char* why) {
  return Fail(Errc::kMalformed, std::string("invalid SCRAM message: ") + why);
}

// Takes what is before the next comma, and the comma.
std::string_view TakeAttribute(std::string_view& rest) {
  const std::size_t comma = std::min(rest.find(','), rest.size());
  const std::string_view attribute = rest.substr(0, comma);
  rest.remove_prefix(std::min(comma + 1, rest.size()));
  return attribute;
}

// A name as it stands in a message: no comma, no zero, an equals sign only as =2C or =3D.
std::optional<std::string> UnescapedName(std::string_view text) {
  std::string name;
  while (!text.empty()) {
    const bool is_escaped = text.front() == '=';
    if (is_escaped && !text.starts_with("=2C") && !text.starts_with("=3D")) return std::nullopt;
    if (text.front() == '\0') return std::nullopt;
    name += is_escaped ? (text[2] == 'C' ? ',' : '=') : text.front();
    text.remove_prefix(is_escaped ? 3 : 1);
  }
  return name;
}

bool IsNonce(std::string_view text) {
  return !text.empty() &&
         std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~' && c != ','; });
}

std::string Xor(std::string a, std::string_view b) {
  for (std::size_t i = 0; i < a.size(); ++i) a[i] = static_cast<char>(a[i] ^ b[i]);
  return a;
}

}  // namespace

std::string ScramSalt(std::string entropy) {
  constexpr std::string_view kSaltLetters = "0123456789abcdefghijklmnopqrstuvwxyz";
  constexpr std::size_t kSaltBytes = 26;
  entropy.resize(kSaltBytes);
  for (char& c : entropy) c = kSaltLetters[static_cast<unsigned char>(c) % kSaltLetters.size()];
  // Java writes 130 bits in base 36: 25 digits, or in two of five cases a 1 and 25 digits.
  if (kSaltLetters.find(entropy.front()) % 5 >= 2) return entropy.substr(1);
  entropy.front() = '1';
  return entropy;
}

ScramCredential CredentialOfSalted(ScramMechanism mechanism, std::string salt,
                                   std::string_view salted_password, int iterations) {
  const HashKind hash = HashOfScram(mechanism);
  return {.salt = std::move(salt),
          .stored_key = HashOf(hash, HmacOf(hash, salted_password, "Client Key")),
          .server_key = HmacOf(hash, salted_password, "Server Key"),
          .iterations = iterations};
}

ScramCredential CredentialOf(ScramMechanism mechanism, std::string_view password, std::string salt,
                             int iterations) {
  const std::string salted = StretchedKey(HashOfScram(mechanism), password, salt, iterations);
  return CredentialOfSalted(mechanism, std::move(salt), salted, iterations);
}

Result<ScramClientFirst> ParseScramClientFirst(std::string_view message) {
  ScramClientFirst first;
  std::string_view rest = message;
  // It is kept until the final message, for a client that has not authenticated.
  constexpr std::size_t kBytesMax = 4096;
  if (message.size() > kBytesMax) return NoScram("more than 4096 bytes");
  // RFC 5802 6: with "y" the client supports channel binding and rightly thinks that we do not.
  const std::string_view binding = TakeAttribute(rest);
  if (binding != "n" && binding != "y") return NoScram("channel binding is not supported");
  const std::string_view authorization = TakeAttribute(rest);
  if (!authorization.empty()) {
    const auto id =
        authorization.starts_with("a=") ? UnescapedName(authorization.substr(2)) : std::nullopt;
    if (!id) return NoScram("an authorization id that cannot be read");
    first.authorization_id = *id;
  }
  first.gs2_header = message.substr(0, message.size() - rest.size());
  first.bare = rest;
  const std::string_view name = TakeAttribute(rest);  // "m=", a mandatory extension, has no reader
  const auto user = name.starts_with("n=") ? UnescapedName(name.substr(2)) : std::nullopt;
  if (!user || user->empty()) return NoScram("a user's name that cannot be read");
  first.user = *user;
  const std::string_view nonce = TakeAttribute(rest);
  if (!nonce.starts_with("r=") || !IsNonce(nonce.substr(2))) return NoScram("no nonce");
  first.nonce = nonce.substr(2);
  while (!rest.empty()) first.is_token = TakeAttribute(rest) == "tokenauth=true" || first.is_token;
  return first;
}

Result<ScramClientFinal> ParseScramClientFinal(std::string_view message) {
  ScramClientFinal final;
  const std::size_t proof_at = message.rfind(",p=");
  if (proof_at == std::string_view::npos) return NoScram("no proof");
  const std::optional<std::string> proof = FromBase64(message.substr(proof_at + 3));
  if (!proof) return NoScram("a proof that cannot be read");
  final.proof = *proof;
  final.without_proof = message.substr(0, proof_at);
  std::string_view rest = final.without_proof;
  const std::string_view binding = TakeAttribute(rest);
  const auto decoded = binding.starts_with("c=") ? FromBase64(binding.substr(2)) : std::nullopt;
  if (!decoded) return NoScram("a channel binding that cannot be read");
  final.channel_binding = *decoded;
  const std::string_view nonce = TakeAttribute(rest);
  if (!nonce.starts_with("r=") || !IsNonce(nonce.substr(2))) return NoScram("no nonce");
  final.nonce = nonce.substr(2);
  return final;
}

bool IsScramProof(ScramMechanism mechanism, const ScramCredential& credential,
                  std::string_view signed_text, std::string_view proof) {
  const HashKind hash = HashOfScram(mechanism);
  if (proof.size() != HashBytes(hash)) return false;
  const std::string client_key = Xor(HmacOf(hash, credential.stored_key, signed_text), proof);
  return EqualsSecretly(credential.stored_key, HashOf(hash, client_key));
}

std::string ScramServerSignature(ScramMechanism mechanism, const ScramCredential& credential,
                                 std::string_view signed_text) {
  return HmacOf(HashOfScram(mechanism), credential.server_key, signed_text);
}

}  // namespace gneiss::server
