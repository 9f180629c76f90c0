// SPDX-License-Identifier: Apache-2.0
// Tokens to log in with, OAUTHBEARER's and delegation tokens, and the keys by which the former are
// checked. The first byte chooses the reader.

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <openssl/core_names.h>
#include <openssl/rsa.h>

#include "protocol/base/base64.h"
#include "protocol/messages/create_delegation_token.h"
#include "protocol/messages/renew_delegation_token.h"
#include "protocol/wire/reader.h"
#include "server/cluster/controller/delegation_tokens_plan.h"
#include "server/metadata/metadata_fold.h"
#include "server/metadata/metadata_records.h"
#include "server/security/bearer_tokens.h"
#include "server/security/hashes.h"
#include "server/security/sasl_exchange.h"
#include "server/security/token_logins.h"

namespace gneiss::server {
namespace {

constexpr TimestampMs kNow = 1'700'000'000'000;
const DelegationTokenConfig kTokenConfig{.secret_key = "hush"};

void Require(bool holds) {
  if (!holds) std::abort();
}

// Issuer signs tokens, for what a token claims is read only if somebody known has signed it. A
// short key is enough for that.
class Issuer {
 public:
  std::string Keys() const {
    return R"({"keys":[{"kty":"RSA","n":")" + Number(OSSL_PKEY_PARAM_RSA_N) + R"(","e":")" +
           Number(OSSL_PKEY_PARAM_RSA_E) + R"("}]})";
  }

  std::string TokenOf(std::string_view claims) const {
    const std::string text = Base64Url(R"({"alg":"RS256"})") + "." + Base64Url(claims);
    const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(),
                                                                          &EVP_MD_CTX_free);
    std::string signature(static_cast<std::size_t>(EVP_PKEY_get_size(key_.get())), '\0');
    std::size_t size = signature.size();
    Require(EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key_.get()) == 1 &&
            EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                           reinterpret_cast<const unsigned char*>(text.data()), text.size()) == 1);
    return text + "." + Base64Url(signature);
  }

 private:
  std::string Number(const char* name) const {
    BIGNUM* number = nullptr;
    Require(EVP_PKEY_get_bn_param(key_.get(), name, &number) == 1);
    std::string bytes(static_cast<std::size_t>(BN_num_bytes(number)), '\0');
    BN_bn2bin(number, reinterpret_cast<unsigned char*>(bytes.data()));
    BN_free(number);
    return Base64Url(bytes);
  }

  const PrivateKey key_{EVP_RSA_gen(2048)};
};

void ReadKeys(std::string_view text) {
  const auto tokens = BearerTokens::Make(text, {});
  if (!tokens) return Require(!tokens.error().detail.empty());
  Require((*tokens)->Renew(text).has_value());
}

void CheckBearerToken(std::string_view text, bool is_signed) {
  static const Issuer issuer;
  static const auto tokens =
      BearerTokens::Make(issuer.Keys(),
                         {.audiences = {"kafka"}, .issuer = "home", .requires_issued_at = false})
          .value();
  const auto checked = tokens->Check(is_signed ? issuer.TokenOf(text) : std::string(text), kNow);
  if (!checked) return Require(!checked.error().detail.empty());
  Require(is_signed && !checked->user.empty() && checked->lifetime.count() > 0);
}

// Both messages of a login by the token "t", with a line end between them.
void LogInByToken(std::string_view messages) {
  static TokenLogins logins(kTokenConfig.secret_key, [](const std::string& id) {
    constexpr TimestampMs kNever = std::numeric_limits<TimestampMs>::max();
    return id != "t" ? std::nullopt
                     : std::optional(DelegationToken{.id = id,
                                                     .owner = "User:alice",
                                                     .requester = "User:alice",
                                                     .renewers = {},
                                                     .expires = kNever,
                                                     .expires_at_last = kNever});
  });
  static const ScramAccounts accounts{
      .users = [](const std::string&, ScramMechanism) { return std::nullopt; },
      .tokens = [](const std::string& id,
                   ScramMechanism mechanism) { return logins.Find(id, mechanism); }};
  static const SaslSettings settings;
  const auto exchange =
      SaslExchange::Begin(SaslMechanism::kScramSha512, settings, accounts, Clock::System());
  const std::size_t end = messages.find('\n');
  if (!exchange->Answer(messages.substr(0, end)) || end == std::string_view::npos) return;
  Require(!exchange->Answer(messages.substr(end + 1)) && exchange->user().empty());
}

// A request for a delegation token; one that is made can be prolonged.
void MakeToken(std::string_view bytes) {
  using Request = protocol::CreateDelegationTokenRequest;
  const Principal alice{.name = "alice"};
  wire::Reader in(SharedBytes::CopyOf(bytes));
  const Result<Request> request = Request::Decode(in, Request::kMaxVersion);
  if (!request) return;
  MetadataFold fold;
  const auto made = PlanCreateDelegationToken(fold.image(), kTokenConfig, alice, *request, kNow);
  if (made.response.error_code != 0) return Require(made.records.empty());
  Require(made.response.expiry_timestamp_ms <= made.response.max_timestamp_ms);
  for (const MetadataRecord& record : made.records) {
    const Result<std::string> stored = EncodeMetadataRecord(record);
    Require(stored.has_value());
    const Result<MetadataRecord> read = DecodeMetadataRecord(AsBytes(*stored));
    Require(read && fold.Apply(Offset(0), *read));
  }
  protocol::RenewDelegationTokenRequest renewal;
  renewal.hmac = made.response.hmac;
  renewal.renew_period_ms = request->max_lifetime_ms;
  const Principal owner{.type = made.response.principal_type, .name = made.response.principal_name};
  const auto renewed = PlanRenewDelegationToken(fold.image(), kTokenConfig, owner, renewal, kNow);
  Require(renewed.response.error_code == 0 &&
          renewed.response.expiry_timestamp_ms <= made.response.max_timestamp_ms);
}

void ReadOne(std::uint8_t reader, std::string_view text) {
  switch (reader) {
    case 'k':
      return ReadKeys(text);
    case 't':
      return CheckBearerToken(text, false);
    case 'c':
      return CheckBearerToken(text, true);
    case 'd':
      return LogInByToken(text);
    default:
      MakeToken(text);
  }
}

}  // namespace
}  // namespace gneiss::server

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  gneiss::server::ReadOne(*data, {reinterpret_cast<const char*>(data) + 1, size - 1});
  return 0;
}
