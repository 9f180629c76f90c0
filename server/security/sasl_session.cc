// SPDX-License-Identifier: Apache-2.0
#include "server/security/sasl_session.h"

#include <algorithm>
#include <utility>

namespace gneiss::server {

using protocol::ApiKey;
using protocol::ErrorCode;

namespace {

// Kafka's bound on how often a login may be renewed.
constexpr std::chrono::seconds kRenewalIntervalMin{1};

}  // namespace

Status SaslSession::CheckRequest(ApiKey api) {
  const bool is_handshake = api == ApiKey::kSaslHandshake;
  const char* expected = "SaslHandshake";
  switch (stage_) {
    case Stage::kNew:
      if (api == ApiKey::kApiVersions) return {};
      [[fallthrough]];
    case Stage::kVersionsTold:
      if (is_handshake) return {};
      break;
    case Stage::kTokens:
      if (api == ApiKey::kApiVersions) {  // the one request that is refused with an answer
        stage_ = Stage::kFailed;
        return {};
      }
      [[fallthrough]];
    case Stage::kBareTokens:
      if (api == ApiKey::kSaslAuthenticate) return {};
      expected = "SaslAuthenticate";
      break;
    case Stage::kReady:
      if (is_handshake || !ends_ || clock_.Now() < *ends_) return {};
      return Fail(Errc::kInvalidArgument, "its SASL session expired without re-authentication");
    case Stage::kFailed:
      return Fail(Errc::kInvalidArgument, "it could not authenticate");
  }
  return Fail(Errc::kInvalidArgument, "it sent another request than " + std::string(expected) +
                                          " before it was authenticated");
}

bool SaslSession::TakesAsBareToken(std::string_view frame) {
  constexpr char kGssTokenTag = 0x60;  // no API key begins with it
  if ((stage_ == Stage::kNew || stage_ == Stage::kVersionsTold) &&
      frame.starts_with(kGssTokenTag) && settings_->mechanisms.contains(SaslMechanism::kGssapi)) {
    Choose("GSSAPI", 0);
  }
  return expects_bare_token();
}

SaslSession::Choice SaslSession::Choose(std::string_view name, std::int16_t version) {
  const bool is_renewal = stage_ == Stage::kReady;
  if (is_renewal) {
    const TimePoint now = clock_.Now();
    const bool is_early = renewed_ && now - *renewed_ < kRenewalIntervalMin;
    if (!ends_ || is_early) return {.error = ErrorCode::kIllegalSaslState, .mechanisms = {}};
    renewed_ = now;
  }
  Choice choice{.error = ErrorCode::kNone, .mechanisms = settings_->MechanismNames()};
  const std::optional<SaslMechanism> mechanism = SaslMechanismNamed(name);
  if (!mechanism || !settings_->mechanisms.contains(*mechanism)) {
    stage_ = Stage::kFailed;
    LogFailedAuthentication({listener_, peer_, name, user_}, "the mechanism is not enabled");
    choice.error = ErrorCode::kUnsupportedSaslMechanism;
    return choice;
  }
  if (is_renewal && mechanism != mechanism_) {  // Kafka tells by closing upon the next request
    LogFailedAuthentication({listener_, peer_, name, user_}, "the mechanism has changed");
    stage_ = Stage::kFailed;
    return choice;
  }
  mechanism_ = mechanism;
  exchange_ = SaslExchange::Begin(*mechanism, *settings_, accounts_, clock_);
  stage_ = version == 0 ? Stage::kBareTokens : Stage::kTokens;
  return choice;
}

SaslSession::Progress SaslSession::Authenticate(std::string_view token) {
  if (exchange_ == nullptr) {
    return {.error = ErrorCode::kIllegalSaslState,
            .message = "SaslAuthenticate request received after successful authentication",
            .token = ""};
  }
  Result<std::string> answer = exchange_->Answer(token);
  if (!answer && answer.error().code == Errc::kWouldBlock)
    return Refuse(ErrorCode::kNetworkException, answer.error().detail);
  if (!answer) return Refuse(ErrorCode::kSaslAuthenticationFailed, answer.error().detail);
  if (!exchange_->token_refusal().empty()) {
    LogFailedAuthentication(Attempt(), exchange_->token_refusal());
  }
  if (exchange_->user().empty()) return {.message = "", .token = std::move(*answer)};
  if (!user_.empty() && exchange_->user() != user_) {
    return Refuse(ErrorCode::kSaslAuthenticationFailed,
                  "Cannot change principals during re-authentication from User:" + user_ +
                      " to User:" + exchange_->user());
  }
  return Complete(std::move(*answer));
}

SaslSession::Progress SaslSession::Refuse(ErrorCode error, std::string message) {
  const std::string& reason = exchange_->failure().empty() ? message : exchange_->failure();
  if (exchange_->token_refusal().empty()) LogFailedAuthentication(Attempt(), reason);
  stage_ = Stage::kFailed;
  exchange_.reset();
  return {.error = error, .message = std::move(message), .token = ""};
}

SaslSession::Progress SaslSession::Complete(std::string token) {
  if (is_unknown()) LogAuthentication(Attempt());
  user_ = exchange_->user();
  proof_ = exchange_->proof();
  is_by_token_ = exchange_->is_by_token();
  is_provisional_ = exchange_->is_provisional();
  const std::chrono::milliseconds proven = exchange_->lifetime();
  exchange_.reset();
  stage_ = Stage::kReady;
  std::chrono::milliseconds lifetime = settings_->mechanisms.at(*mechanism_);
  if (proven.count() > 0) lifetime = lifetime.count() > 0 ? std::min(lifetime, proven) : proven;
  ends_ = lifetime.count() > 0 ? std::optional(clock_.Now() + lifetime) : std::nullopt;
  return {.message = "", .token = std::move(token), .lifetime = lifetime};
}

}  // namespace gneiss::server
