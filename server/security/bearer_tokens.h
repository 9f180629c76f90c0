// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "server/security/key_store.h"

namespace gneiss::server {

// What a token must say, beside being signed and not having expired.
struct TokenRules {
  std::vector<std::string> audiences;  // one of these; empty: any
  std::string issuer;                  // empty: any
  std::string user_claim = "sub";      // who it is for
  std::chrono::seconds clock_skew{30};
  bool requires_issued_at = true;  // Kafka does, RFC 7519 does not
  bool is_unsecured = false;       // tokens have no signature (KIP-255), so anyone can make one
  std::string scope_claim = "scope";
  std::vector<std::string> scopes{};  // all of these
};

struct BearerToken {
  std::string user;
  std::chrono::milliseconds lifetime{0};     // that is left
  TimestampMs accepted_until = 0;            // with the clock skew
  std::shared_ptr<const EVP_PKEY> signer{};  // null: it is unsecured
};

// BearerTokens checks signed tokens (JWT, RFC 7519) by the public keys of whoever issues them.
// Threads: any.
class BearerTokens {
 public:
  // `keys` is a JSON Web Key Set (RFC 7517) with RSA and EC keys. An error is the end of a sentence
  // for an operator. `on_unknown_key` is called when a token names a key that is not among them:
  // the issuer may have a new one.
  static Result<std::shared_ptr<BearerTokens>> Make(std::string_view keys, TokenRules rules,
                                                    std::function<void()> on_unknown_key = {});

  // One that accepts no signed token until Renew gives it keys.
  static std::shared_ptr<BearerTokens> WithoutKeys(TokenRules rules) {
    return std::shared_ptr<BearerTokens>(new BearerTokens({}, std::move(rules), {}));
  }

  // Takes these keys from now on; upon an error it goes on with those that it has. A set without a
  // usable key is no error here: the issuer has withdrawn its keys.
  Status Renew(std::string_view keys) EXCLUDES(mutex_);

  // Errors say what is wrong with the token, for the log.
  Result<BearerToken> Check(std::string_view token, TimestampMs now) const EXCLUDES(mutex_);
  // Whether the key that signed an accepted token is still among the keys.
  bool HasSignerOf(const BearerToken& token) const EXCLUDES(mutex_);
  // The user that a token names, unverified: for the log only.
  std::string ClaimedUser(std::string_view token) const;

 private:
  struct Key {
    std::string id;         // may be empty
    std::string algorithm;  // the only one that it is for; empty: any of its type
    PrivateKey key;         // its public half
  };

  using Keys = std::vector<std::shared_ptr<const Key>>;

  BearerTokens(Keys keys, TokenRules rules, std::function<void()> on_unknown_key)
      : rules_(std::move(rules)),
        on_unknown_key_(std::move(on_unknown_key)),
        keys_(std::make_shared<const Keys>(std::move(keys))) {}
  static Result<Keys> Read(std::string_view keys);

  const TokenRules rules_;
  const std::function<void()> on_unknown_key_;
  mutable Mutex mutex_;
  std::shared_ptr<const Keys> keys_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
