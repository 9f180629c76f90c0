// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "protocol/base/clock.h"
#include "protocol/base/result.h"
#include "server/base/text.h"
#include "server/security/sasl_settings.h"

namespace gneiss::server {

// What a client has authenticated with.
struct SaslProof {
  // When the credential expires, by the listener's current settings. An error says why it is no
  // longer valid.
  using Recheck = std::function<Result<TimestampMs>(const SaslSettings& current, TimestampMs now)>;

  SaslMechanism mechanism = SaslMechanism::kPlain;
  Recheck recheck;
  std::string password_of{};  // the user, if the credential is a password
};

// SaslExchange is the broker's side of one login by one mechanism.
// Threads: one at a time.
class SaslExchange {
 public:
  // All references outlive the exchange.
  static std::unique_ptr<SaslExchange> Begin(SaslMechanism mechanism, const SaslSettings& settings,
                                             const ScramAccounts& accounts, const Clock& clock);
  virtual ~SaslExchange() = default;

  // The answer to the client's next token. An error ends the login; its detail is for the client,
  // and the same whether the user or the password is wrong. kWouldBlock: the client is told
  // nothing, and may succeed on a new connection.
  virtual Result<std::string> Answer(std::string_view token) = 0;

  // Who has logged in; empty: the exchange goes on.
  const std::string& user() const { return user_; }
  // He has logged in with a delegation token.
  bool is_by_token() const { return is_by_token_; }
  // The login was checked against ScramAccounts::provisional_users.
  bool is_provisional() const { return is_provisional_; }
  // For how long what has proved it is valid; 0: for ever.
  std::chrono::milliseconds lifetime() const { return lifetime_; }

  // Null until the exchange has succeeded, and if it is provisional.
  const std::shared_ptr<const SaslProof>& proof() const { return proof_; }

  // For the log: whom the client has claimed to be, and why its bearer token is refused. The client
  // may disconnect upon that refusal, before Answer returns an error.
  const std::string& claimed_user() const { return claimed_user_; }
  const std::string& token_refusal() const { return token_refusal_; }
  // For the log: why Answer has failed, if the client is not told.
  const std::string& failure() const { return failure_; }

 protected:
  static std::unexpected<Error> WrongCredentials(SaslMechanism mechanism);
  void NoteFailure(std::string reason) { failure_ = std::move(reason); }
  void NoteClaim(std::string_view user) { claimed_user_ = Quotable(user); }
  void NoteTokenRefusal(std::string reason) { token_refusal_ = std::move(reason); }
  void Succeed(std::string user, std::chrono::milliseconds lifetime = {}) {
    user_ = std::move(user);
    lifetime_ = lifetime;
  }
  void NoteProof(SaslProof proof) { proof_ = std::make_shared<const SaslProof>(std::move(proof)); }
  void NoteToken() { is_by_token_ = true; }
  void NoteProvisional() { is_provisional_ = true; }

 private:
  std::string user_;
  std::string claimed_user_;
  std::string token_refusal_;
  std::string failure_;
  std::shared_ptr<const SaslProof> proof_;
  bool is_by_token_ = false;
  bool is_provisional_ = false;
  std::chrono::milliseconds lifetime_{0};
};

}  // namespace gneiss::server
