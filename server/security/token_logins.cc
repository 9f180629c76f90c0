// SPDX-License-Identifier: Apache-2.0
#include "server/security/token_logins.h"

#include "protocol/base/base64.h"
#include "server/security/hashes.h"
#include "server/security/scram.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kKnownMax = 10'000;  // some megabytes

}  // namespace

std::string SecretOfToken(std::string_view secret_key, std::string_view token_id) {
  return HmacOf(HashKind::kSha512, secret_key, token_id);
}

std::optional<ScramToken> TokenLogins::Find(const std::string& id, ScramMechanism mechanism) {
  if (secret_key_.empty()) return std::nullopt;  // what is secret of them would be known to all
  const std::optional<DelegationToken> token = find_(id);
  if (!token) return std::nullopt;
  ScramToken login{.owner = UserOfTokenOwner(token->owner),
                   .expires = std::min(token->expires, token->expires_at_last)};
  const std::pair key(id, mechanism);
  {
    const MutexLock lock(mutex_);
    if (const auto known = known_.find(key); known != known_.end()) {
      login.credential = known->second;
      return login;
    }
  }
  login.credential = CredentialOf(mechanism, Base64(SecretOfToken(secret_key_, id)), ScramSalt(),
                                  kScramIterationsMin);
  const MutexLock lock(mutex_);
  if (known_.size() >= kKnownMax) known_.clear();
  known_[key] = login.credential;
  return login;
}

}  // namespace gneiss::server
