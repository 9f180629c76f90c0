// SPDX-License-Identifier: Apache-2.0
#include "server/security/bearer_tokens.h"

#include <algorithm>
#include <array>
#include <utility>

#include <glog/logging.h>
#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/err.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>
#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

#include "protocol/base/base64.h"
#include "server/base/burst_log.h"
#include "server/base/text.h"
#include "server/security/credential_changes.h"
#include "server/security/hashes.h"

namespace gneiss::server {
namespace {

namespace json = boost::json;

std::unexpected<Error> BadToken(std::string why) {
  return Fail(Errc::kInvalidArgument, std::move(why));
}

std::optional<json::object> ParseObject(std::string_view text) {
  boost::system::error_code error;
  json::value value = json::parse(json::string_view(text.data(), text.size()), error);
  if (error || !value.is_object()) return std::nullopt;
  return std::move(value.get_object());
}

// The members of a valid JSON object as written, duplicates included.
std::size_t CountMembers(std::string_view text) {
  std::size_t members = 0;
  int depth = 0;
  bool is_quoted = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') is_quoted = !is_quoted;
    if (text[i] == '\\') ++i;
    if (is_quoted) continue;
    if (text[i] == '{') ++depth;
    if (text[i] == '}') --depth;
    if (text[i] == ':' && depth == 1) ++members;
  }
  return members;
}

// Header or claims. Duplicate names are refused (RFC 7515 4, RFC 7519 4).
std::optional<json::object> ParseTokenPart(std::string_view part) {
  const std::optional<std::string> text = FromUnpaddedBase64(part);
  std::optional<json::object> object = text ? ParseObject(*text) : std::nullopt;
  if (object && object->size() != CountMembers(*text)) return std::nullopt;
  return object;
}

std::string TextOf(const json::object& object, std::string_view name) {
  const json::value* const found = object.if_contains(json::string_view(name.data(), name.size()));
  if (found == nullptr || !found->is_string()) return "";
  const json::string& text = found->get_string();
  return {text.data(), text.size()};
}

std::optional<double> NumberOf(const json::object& object, std::string_view name) {
  const json::value* const found = object.if_contains(json::string_view(name.data(), name.size()));
  if (found == nullptr || !found->is_number()) return std::nullopt;
  return found->to_number<double>();
}

struct FreeParameters {
  void operator()(OSSL_PARAM_BLD* builder) const { OSSL_PARAM_BLD_free(builder); }
  void operator()(OSSL_PARAM* parameters) const { OSSL_PARAM_free(parameters); }
  void operator()(EVP_PKEY_CTX* context) const { EVP_PKEY_CTX_free(context); }
  void operator()(EVP_MD_CTX* context) const { EVP_MD_CTX_free(context); }
  void operator()(BIGNUM* number) const { BN_free(number); }
  void operator()(ECDSA_SIG* signature) const { ECDSA_SIG_free(signature); }
};
template <class T>
using Own = std::unique_ptr<T, FreeParameters>;

Own<BIGNUM> NumberIn(std::string_view bytes) {
  return Own<BIGNUM>(BN_bin2bn(reinterpret_cast<const unsigned char*>(bytes.data()),
                               static_cast<int>(bytes.size()), nullptr));
}

PrivateKey KeyWith(const char* type, OSSL_PARAM_BLD* builder) {
  const Own<OSSL_PARAM> parameters(OSSL_PARAM_BLD_to_param(builder));
  const Own<EVP_PKEY_CTX> context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* key = nullptr;
  if (context != nullptr && EVP_PKEY_fromdata_init(context.get()) == 1) {
    EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get());
  }
  ERR_clear_error();
  return PrivateKey(key);
}

// Some issuers pad the numbers of their keys.
std::optional<std::string> KeyNumber(const json::object& jwk, std::string_view name) {
  const std::string text = TextOf(jwk, name);
  return FromUnpaddedBase64(text.substr(0, text.find_last_not_of('=') + 1));
}

PrivateKey RsaKey(const json::object& jwk) {
  const auto n = KeyNumber(jwk, "n"), e = KeyNumber(jwk, "e");
  if (!n || !e || n->empty() || e->empty()) return nullptr;
  const Own<BIGNUM> modulus = NumberIn(*n), exponent = NumberIn(*e);
  const Own<OSSL_PARAM_BLD> builder(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
  return KeyWith("RSA", builder.get());
}

PrivateKey EcKey(const json::object& jwk) {
  const auto x = KeyNumber(jwk, "x"), y = KeyNumber(jwk, "y");
  const std::string curve = TextOf(jwk, "crv");
  if (curve != "P-256" && curve != "P-384" && curve != "P-521") return nullptr;
  if (!x || !y || x->empty() || x->size() != y->size()) return nullptr;
  const std::string point = '\x04' + *x + *y;
  const Own<OSSL_PARAM_BLD> builder(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.data(),
                                  curve.size());
  OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                   point.size());
  return KeyWith("EC", builder.get());
}

// An error says why the key verifies no signatures.
Result<PrivateKey> VerificationKey(const json::object& jwk) {
  constexpr int kRsaBitsMin = 2048;  // RFC 7518 3.3, 3.5
  // RFC 7517 4.2, 4.3
  if (jwk.contains("use") && TextOf(jwk, "use") != "sig") return BadToken("its use is not sig");
  if (const json::value* const operations = jwk.if_contains("key_ops")) {
    const auto is_verify = [](const json::value& one) { return one == json::value("verify"); };
    if (!operations->is_array() || std::ranges::none_of(operations->get_array(), is_verify)) {
      return BadToken("its key_ops lack verify");
    }
  }
  const std::string type = TextOf(jwk, "kty");
  PrivateKey key = type == "RSA" ? RsaKey(jwk) : type == "EC" ? EcKey(jwk) : nullptr;
  if (key == nullptr) return BadToken("it is not a valid RSA, P-256, P-384 or P-521 key");
  if (type == "RSA" && EVP_PKEY_get_bits(key.get()) < kRsaBitsMin) {
    return BadToken("it has fewer than 2048 bits");
  }
  return key;
}

// "RS256" and the like: a kind of key, a way to pad, and a hash.
struct Algorithm {
  std::string_view name;
  int key;
  int padding;  // of RSA
  const EVP_MD* (*hash)();
  int curve_bits = 0;
};
constexpr std::array<Algorithm, 9> kAlgorithms = {
    {{"RS256", EVP_PKEY_RSA, RSA_PKCS1_PADDING, &EVP_sha256},
     {"RS384", EVP_PKEY_RSA, RSA_PKCS1_PADDING, &EVP_sha384},
     {"RS512", EVP_PKEY_RSA, RSA_PKCS1_PADDING, &EVP_sha512},
     {"PS256", EVP_PKEY_RSA, RSA_PKCS1_PSS_PADDING, &EVP_sha256},
     {"PS384", EVP_PKEY_RSA, RSA_PKCS1_PSS_PADDING, &EVP_sha384},
     {"PS512", EVP_PKEY_RSA, RSA_PKCS1_PSS_PADDING, &EVP_sha512},
     {"ES256", EVP_PKEY_EC, 0, &EVP_sha256, 256},
     {"ES384", EVP_PKEY_EC, 0, &EVP_sha384, 384},
     {"ES512", EVP_PKEY_EC, 0, &EVP_sha512, 521}}};

// Tokens have the two numbers of such a signature one behind the other; OpenSSL wants them in DER.
std::string SignatureAsDer(std::string_view signature) {
  const std::size_t half = signature.size() / 2;
  const Own<ECDSA_SIG> parts(ECDSA_SIG_new());
  ECDSA_SIG_set0(parts.get(), NumberIn(signature.substr(0, half)).release(),
                 NumberIn(signature.substr(half)).release());
  unsigned char* bytes = nullptr;
  const int size = i2d_ECDSA_SIG(parts.get(), &bytes);
  std::string der(reinterpret_cast<const char*>(bytes),
                  static_cast<std::size_t>(std::max(0, size)));
  OPENSSL_free(bytes);
  return der;
}

bool IsSignedBy(EVP_PKEY* key, const Algorithm& algorithm, std::string_view text,
                std::string_view signature) {
  if (EVP_PKEY_get_base_id(key) != algorithm.key) return false;
  // RFC 7518 3.4: each algorithm has one curve, and R and S have its full length.
  const bool is_curve = algorithm.key == EVP_PKEY_EC;
  const int bits = EVP_PKEY_get_bits(key);
  if (is_curve && bits != algorithm.curve_bits) return false;
  if (std::cmp_not_equal(signature.size(), (bits + 7) / 8 * (is_curve ? 2 : 1))) return false;
  const std::string own = is_curve ? SignatureAsDer(signature) : std::string(signature);
  const Own<EVP_MD_CTX> context(EVP_MD_CTX_new());
  EVP_PKEY_CTX* parameters = nullptr;
  const bool is_right =
      EVP_DigestVerifyInit(context.get(), &parameters, algorithm.hash(), nullptr, key) == 1 &&
      (algorithm.padding == 0 ||
       EVP_PKEY_CTX_set_rsa_padding(parameters, algorithm.padding) == 1) &&
      (algorithm.padding != RSA_PKCS1_PSS_PADDING ||
       EVP_PKEY_CTX_set_rsa_pss_saltlen(parameters, RSA_PSS_SALTLEN_DIGEST) == 1) &&
      EVP_DigestVerify(context.get(), reinterpret_cast<const unsigned char*>(own.data()),
                       own.size(), reinterpret_cast<const unsigned char*>(text.data()),
                       text.size()) == 1;
  ERR_clear_error();
  return is_right;
}

// The claim is a text or a list of them.
bool HasOneOf(const json::object& claims, const std::string& name,
              const std::vector<std::string>& values) {
  if (values.empty()) return true;
  const auto is_one = [&values](const json::value& value) {
    return value.is_string() && std::ranges::any_of(values, [&value](const std::string& one) {
             return value.get_string() == json::string_view(one.data(), one.size());
           });
  };
  const json::value* const named = claims.if_contains(name);
  if (named == nullptr) return false;
  return named->is_array() ? std::ranges::any_of(named->get_array(), is_one) : is_one(*named);
}

Result<BearerToken> CheckClaims(std::string_view encoded, const TokenRules& rules,
                                TimestampMs now) {
  const auto parsed = ParseTokenPart(encoded);
  if (!parsed) return BadToken("its claims cannot be read, or one occurs twice");
  const json::object& claims = *parsed;
  for (const char* const name : {"nbf", "iat"}) {  // RFC 7519 4.1.5, 4.1.6
    if (claims.contains(name) && NumberOf(claims, name).value_or(-1) < 0) {
      return BadToken("its " + std::string(name) + " is not a time in seconds");
    }
  }
  if (rules.requires_issued_at && !claims.contains("iat")) return BadToken("it has no iat");
  const double seconds = static_cast<double>(now) / 1000;
  const auto skew = static_cast<double>(rules.clock_skew.count());
  const std::optional<double> expires = NumberOf(claims, "exp");
  if (!expires || *expires + skew <= seconds) return BadToken("it has expired, or never does");
  if (NumberOf(claims, "nbf").value_or(0) - skew > seconds) return BadToken("it is not valid yet");
  if (!rules.issuer.empty() && TextOf(claims, "iss") != rules.issuer) {
    return BadToken("it has another issuer than sasl.oauthbearer.expected.issuer");
  }
  if (!HasOneOf(claims, "aud", rules.audiences)) {
    return BadToken("it is not for sasl.oauthbearer.expected.audience");
  }
  for (const std::string& scope : rules.scopes) {
    if (!HasOneOf(claims, rules.scope_claim, {scope})) return BadToken("it lacks a required scope");
  }
  const std::string user = TextOf(claims, rules.user_claim);
  if (Trim(user).empty()) return BadToken("it has no subject");
  constexpr double kSecondsMax = 1e9;
  // The session of a token that is accepted thanks to the skew lasts for the rest of that.
  const double ends = *expires - seconds < 1 ? *expires + skew : *expires;
  const double left = std::clamp(ends - seconds, 0.001, kSecondsMax);
  const double accepted_for = std::min(*expires + skew - seconds, kSecondsMax);
  return BearerToken{.user = user,
                     .lifetime = std::chrono::milliseconds(static_cast<std::int64_t>(left * 1000)),
                     .accepted_until = now + static_cast<std::int64_t>(accepted_for * 1000)};
}

}  // namespace

Result<std::shared_ptr<BearerTokens>> BearerTokens::Make(std::string_view keys, TokenRules rules,
                                                         std::function<void()> on_unknown_key) {
  GNEISS_ASSIGN_OR_RETURN(Keys read, Read(keys));
  if (read.empty()) return BadToken("it has no key of the types RSA and EC for signatures");
  return std::shared_ptr<BearerTokens>(
      new BearerTokens(std::move(read), std::move(rules), std::move(on_unknown_key)));
}

Status BearerTokens::Renew(std::string_view keys) {
  GNEISS_ASSIGN_OR_RETURN(Keys read, Read(keys));
  auto renewed = std::make_shared<const Keys>(std::move(read));
  const MutexLock lock(mutex_);
  keys_ = std::move(renewed);
  CredentialChanges::Note();
  return {};
}

Result<BearerTokens::Keys> BearerTokens::Read(std::string_view keys) {
  Keys read;
  const std::optional<json::object> set = ParseObject(keys);
  const json::value* const list = set ? set->if_contains("keys") : nullptr;
  if (list == nullptr || !list->is_array()) return BadToken("it is not a JSON Web Key Set");
  for (const json::value& one : list->get_array()) {
    if (!one.is_object()) continue;
    const json::object& jwk = one.get_object();
    Result<PrivateKey> key = VerificationKey(jwk);
    if (!key) {
      LOG_BURST(INFO, "JWKS key ignored")
          << " kid=" << Quotable(TextOf(jwk, "kid")) << ": " << key.error().detail;
      continue;
    }
    read.push_back(std::make_shared<const Key>(
        Key{.id = TextOf(jwk, "kid"), .algorithm = TextOf(jwk, "alg"), .key = std::move(*key)}));
  }
  return read;
}

Result<BearerToken> BearerTokens::Check(std::string_view token, TimestampMs now) const {
  if (std::ranges::count(token, '.') != 2) return BadToken("it does not have three parts");
  const std::vector<std::string_view> parts = Split(token, '.');
  const auto header = ParseTokenPart(parts[0]);
  const auto signature = FromUnpaddedBase64(parts[2]);
  if (!header || !signature) return BadToken("it cannot be read");
  // RFC 7515 4.1.11: no extension is understood here, RFC 7797's unencoded payload among them.
  const json::value* const is_encoded = header->if_contains("b64");
  if (header->contains("crit") || (is_encoded != nullptr && *is_encoded != json::value(true))) {
    return BadToken("its header requires an extension");
  }
  if (header->contains("kid") && !header->at("kid").is_string()) {
    return BadToken("its kid is not a string");
  }
  const std::string name = TextOf(*header, "alg"), id = TextOf(*header, "kid");
  if (rules_.is_unsecured && name == "none" && signature->empty())
    return CheckClaims(parts[1], rules_, now);
  const auto* const algorithm = std::ranges::find(kAlgorithms, name, &Algorithm::name);
  if (algorithm == kAlgorithms.end()) return BadToken("its algorithm is not accepted");
  const std::string_view signed_text = token.substr(0, parts[0].size() + 1 + parts[1].size());
  std::shared_ptr<const Keys> keys;
  {
    const MutexLock lock(mutex_);
    keys = keys_;
  }
  const auto has_id = [&id](const std::shared_ptr<const Key>& key) { return key->id == id; };
  if (on_unknown_key_ && !id.empty() && std::ranges::none_of(*keys, has_id)) on_unknown_key_();
  const auto has_signed = [&](const std::shared_ptr<const Key>& key) {
    return (id.empty() || key->id.empty() || id == key->id) &&
           (key->algorithm.empty() || key->algorithm == name) &&
           IsSignedBy(key->key.get(), *algorithm, signed_text, *signature);
  };
  const auto signer = std::ranges::find_if(*keys, has_signed);
  if (signer == keys->end()) return BadToken("no known key has signed it");
  GNEISS_ASSIGN_OR_RETURN(BearerToken checked, CheckClaims(parts[1], rules_, now));
  checked.signer = {*signer, (*signer)->key.get()};
  return checked;
}

bool BearerTokens::HasSignerOf(const BearerToken& token) const {
  if (token.signer == nullptr) return rules_.is_unsecured;
  const MutexLock lock(mutex_);
  const bool has = std::ranges::any_of(*keys_, [&token](const std::shared_ptr<const Key>& key) {
    return EVP_PKEY_eq(key->key.get(), token.signer.get()) == 1;
  });
  ERR_clear_error();
  return has;
}

std::string BearerTokens::ClaimedUser(std::string_view token) const {
  if (std::ranges::count(token, '.') != 2) return "";
  const auto claims = ParseTokenPart(Split(token, '.')[1]);
  return claims ? TextOf(*claims, rules_.user_claim) : "";
}

}  // namespace gneiss::server
