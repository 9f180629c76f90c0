// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/api_keys.h"
#include "protocol/base/clock.h"
#include "protocol/base/result.h"
#include "protocol/error_codes.h"
#include "server/security/authentication_log.h"
#include "server/security/sasl_exchange.h"
#include "server/security/sasl_settings.h"

namespace gneiss::server {

// SaslSession says who the client of one connection is, and what it may ask for until it has proved
// that: ApiVersions once, SaslHandshake, and the tokens of its mechanism. A login that ends must be
// renewed upon the same connection, by the same steps (KIP-368).
// Threads: its connection's loop only.
class SaslSession {
 public:
  // All but `settings` outlive the session. `listener` and `peer` are for the log.
  SaslSession(std::shared_ptr<const SaslSettings> settings, const ScramAccounts& accounts,
              Clock& clock, std::string_view listener = {}, std::string_view peer = {})
      : settings_(std::move(settings)),
        accounts_(accounts),
        clock_(clock),
        listener_(listener),
        peer_(peer) {}

  // Whether the request whose turn it is may be served. If not the connection is to be closed; the
  // error says why, for the log.
  Status CheckRequest(protocol::ApiKey api);
  // ApiVersions has told what is served. After an error the client may ask again.
  void NoteVersionsTold() {
    if (stage_ == Stage::kNew) stage_ = Stage::kVersionsTold;
  }

  // After a handshake of version 0 the next frames are tokens without a header.
  bool expects_bare_token() const { return stage_ == Stage::kBareTokens; }
  // Likewise, but a GSSAPI token may also stand in place of the handshake, as before Kafka 4.
  bool TakesAsBareToken(std::string_view frame);
  // The last token of GSSAPI gets no response in that form.
  bool omits_bare_response() const {
    return stage_ == Stage::kReady && mechanism_ == SaslMechanism::kGssapi;
  }
  // No login comes of it. ApiVersions that is admitted then is to be answered with
  // kIllegalSaslState, and the connection to be closed.
  bool has_failed() const { return stage_ == Stage::kFailed; }
  // Nothing has been proved yet.
  bool is_unknown() const { return user_.empty(); }
  std::size_t token_bytes_max() const { return settings_->token_bytes_max; }

  // Re-authentication goes by the users and keys of that time, not by those of the connection's
  // start.
  void set_current_settings(CurrentSaslSettings current) { current_settings_ = std::move(current); }
  const CurrentSaslSettings& current_settings() const { return current_settings_; }
  // REQUIRES: no exchange is under way.
  void UseSettings(std::shared_ptr<const SaslSettings> settings) {
    settings_ = std::move(settings);
  }

  struct Choice {
    protocol::ErrorCode error = protocol::ErrorCode::kNone;
    std::vector<std::string> mechanisms;
  };
  // SaslHandshake. With kUnsupportedSaslMechanism the connection is to be closed after the answer.
  Choice Choose(std::string_view mechanism, std::int16_t version);

  struct Progress {
    protocol::ErrorCode error = protocol::ErrorCode::kNone;
    std::string message;                    // for the client, with an error
    std::string token;                      // likewise
    std::chrono::milliseconds lifetime{0};  // of the login; 0: unlimited, or not complete
  };
  // SaslAuthenticate, and bare tokens. With kSaslAuthenticationFailed the connection is to be
  // closed, after the answer and a pause. With kNetworkException it is closed without an answer,
  // which clients retry.
  Progress Authenticate(std::string_view token);
  // Who has logged in; "" until then.
  const std::string& user() const { return user_; }
  // He did with a delegation token, which is not good for making others.
  bool is_by_token() const { return is_by_token_; }
  // The login was checked against ScramAccounts::provisional_users.
  bool is_provisional() const { return is_provisional_; }
  // Of the last authentication; may be null.
  const std::shared_ptr<const SaslProof>& proof() const { return proof_; }

 private:
  enum class Stage { kNew, kVersionsTold, kTokens, kBareTokens, kReady, kFailed };

  Progress Refuse(protocol::ErrorCode error, std::string message);
  Progress Complete(std::string token);
  // REQUIRES: an exchange is under way.
  AuthenticationAttempt Attempt() const {
    return {listener_, peer_, ToString(*mechanism_), exchange_->claimed_user()};
  }

  std::shared_ptr<const SaslSettings> settings_;
  CurrentSaslSettings current_settings_;
  const ScramAccounts& accounts_;
  Clock& clock_;
  const std::string_view listener_;
  const std::string_view peer_;
  Stage stage_ = Stage::kNew;
  std::optional<SaslMechanism> mechanism_;
  std::unique_ptr<SaslExchange> exchange_;
  std::string user_;
  std::shared_ptr<const SaslProof> proof_;
  bool is_by_token_ = false;
  bool is_provisional_ = false;
  std::optional<TimePoint> ends_;     // the login
  std::optional<TimePoint> renewed_;  // when that last began
};

}  // namespace gneiss::server
