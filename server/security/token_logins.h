// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/base/mutex.h"
#include "server/metadata/delegation_token.h"
#include "server/metadata/scram_credential.h"
#include "server/security/sasl_settings.h"

namespace gneiss::server {

// What a client needs beside the id of a delegation token to log in with it. In Base64 it is the
// password.
std::string SecretOfToken(std::string_view secret_key, std::string_view token_id);

// As whom a token authenticates. As in Kafka that is a User, whatever the type of its owner.
inline std::string UserOfTokenOwner(const std::string& owner) {
  return owner.substr(owner.find(':') + 1);
}

// TokenLogins makes credentials for SCRAM of delegation tokens, as ScramTokens. A password is
// stretched once for each token and mechanism, not at each login.
// Threads: any.
class TokenLogins {
 public:
  using FindToken = std::function<std::optional<DelegationToken>(const std::string& id)>;

  TokenLogins(std::string secret_key, FindToken find)
      : secret_key_(std::move(secret_key)), find_(std::move(find)) {}

  std::optional<ScramToken> Find(const std::string& id, ScramMechanism mechanism) EXCLUDES(mutex_);

 private:
  const std::string secret_key_;
  const FindToken find_;
  Mutex mutex_;
  std::map<std::pair<std::string, ScramMechanism>, ScramCredential> known_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
