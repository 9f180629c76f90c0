// SPDX-License-Identifier: Apache-2.0
#include "server/security/sasl_exchange.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <utility>

#include "protocol/base/base64.h"
#include "server/base/text.h"
#include "server/config/properties.h"
#include "server/security/credential_changes.h"
#include "server/security/hashes.h"
#include "server/security/kerberos_service.h"
#include "server/security/scram.h"

namespace gneiss::server {
namespace {

std::unexpected<Error> Refused(std::string text) {
  return Fail(Errc::kInvalidArgument, "Authentication failed" + std::move(text));
}

// Kafka lets nobody act for somebody else.
std::unexpected<Error> OtherAuthorizationId() {
  return Refused(": Client requested an authorization id that is different from username");
}

std::unexpected<Error> Revoked(const char* why) { return Fail(Errc::kInvalidArgument, why); }

SaslProof::Recheck RecheckOfPlainUser(std::string user, std::string password) {
  return [user = std::move(user), password = std::move(password)](
             const SaslSettings& current, TimestampMs) -> Result<TimestampMs> {
    const auto known = current.plain_passwords.find(user);
    if (known != current.plain_passwords.end() && known->second == password) return kNeverExpires;
    return Revoked("its user was removed, or has a new password");
  };
}

SaslProof::Recheck RecheckOfScramUser(const ScramAccounts& accounts, ScramUser user) {
  return
      [&accounts, user = std::move(user)](const SaslSettings&, TimestampMs) -> Result<TimestampMs> {
        if (accounts.users(user.name, user.mechanism) == user.credential) return kNeverExpires;
        return Revoked("its user was deleted, or has a new password");
      };
}

SaslProof::Recheck RecheckOfDelegationToken(const ScramAccounts& accounts, std::string id,
                                            ScramMechanism mechanism) {
  return [&accounts, id = std::move(id), mechanism](const SaslSettings&,
                                                    TimestampMs now) -> Result<TimestampMs> {
    const std::optional<ScramToken> token = accounts.tokens(id, mechanism);
    if (token && token->expires > now) return token->expires;
    return Revoked("its delegation token has expired, or was removed");
  };
}

SaslProof::Recheck RecheckOfBearerToken(BearerToken token) {
  return [token = std::move(token)](const SaslSettings& current,
                                    TimestampMs now) -> Result<TimestampMs> {
    if (now >= token.accepted_until) return Revoked("its bearer token has expired");
    if (current.tokens != nullptr && current.tokens->HasSignerOf(token))
      return token.accepted_until;
    return Revoked("the key that signed its bearer token was withdrawn");
  };
}

// RFC 4616: authorization id, user and password, with zeros between them.
class PlainExchange final : public SaslExchange {
 public:
  explicit PlainExchange(const SaslSettings& settings) : passwords_(settings.plain_passwords) {}

  Result<std::string> Answer(std::string_view token) override {
    if (std::ranges::count(token, '\0') != 2) return WrongCredentials(SaslMechanism::kPlain);
    const std::vector<std::string_view> parts = Split(token, '\0');
    const std::string user(parts[1]);
    NoteClaim(user);
    if (user.empty()) return Refused(": username not specified");
    if (parts[2].empty()) return Refused(": password not specified");
    const auto known = passwords_.find(user);
    // A user who does not exist takes as long.
    const std::string password = known == passwords_.end() ? "" : known->second;
    if (!EqualsSecretly(password, parts[2])) return Refused(": Invalid username or password");
    if (!parts[0].empty() && parts[0] != user) return OtherAuthorizationId();
    NoteProof({SaslMechanism::kPlain, RecheckOfPlainUser(user, password), user});
    Succeed(user);
    return "";
  }

 private:
  const std::map<std::string, std::string>& passwords_;
};

class ScramExchange final : public SaslExchange {
 public:
  ScramExchange(SaslMechanism name, const ScramAccounts& accounts, const Clock& clock)
      : name_(name),
        mechanism_(name == SaslMechanism::kScramSha256 ? ScramMechanism::kSha256
                                                       : ScramMechanism::kSha512),
        accounts_(accounts),
        clock_(clock) {}

  Result<std::string> Answer(std::string_view token) override {
    return server_first_.empty() ? AnswerFirst(token) : AnswerFinal(token);
  }

 private:
  // What nobody knows the password of. A user who does not exist gets the same salt each time, and
  // one of the form that Kafka's tools give, so that he cannot be told from one who does.
  ScramCredential CredentialOfNobody() const {
    static const std::string secret = RandomBytes(32);
    const std::string account = (first_.is_token ? "token " : "user ") + first_.user;
    return {.salt = ScramSalt(HmacOf(HashOfScram(mechanism_), secret, account)),
            .stored_key = RandomBytes(HashBytes(HashOfScram(mechanism_))),
            .server_key = "",
            .iterations = kScramIterationsMin};
  }

  // As far as there is such a token, it is its owner who logs in.
  std::optional<ScramCredential> CredentialOfToken() {
    if (!accounts_.tokens) return std::nullopt;
    std::optional<ScramToken> token = accounts_.tokens(first_.user, mechanism_);
    const TimestampMs now = clock_.WallMs();
    if (!token || token->expires <= now) return std::nullopt;
    user_ = std::move(token->owner);
    lifetime_ = std::min<std::chrono::milliseconds>(std::chrono::milliseconds(token->expires - now),
                                                    kLongestWait);
    return std::move(token->credential);
  }

  std::optional<ScramCredential> CredentialOfUser() {
    if (accounts_.provisional_users) {
      if (auto credential = accounts_.provisional_users(first_.user, mechanism_)) {
        NoteProvisional();
        return credential;
      }
    }
    return accounts_.users(first_.user, mechanism_);
  }

  Result<std::string> AnswerFirst(std::string_view token) {
    constexpr std::size_t kNonceBytes = 24;
    Result<ScramClientFirst> first = ParseScramClientFirst(token);
    if (!first) return WrongCredentials(name_);
    first_ = std::move(*first);
    user_ = first_.user;
    NoteClaim(user_);
    if (!first_.authorization_id.empty() && first_.authorization_id != first_.user) {
      return OtherAuthorizationId();
    }
    std::optional<ScramCredential> known =
        first_.is_token ? CredentialOfToken() : CredentialOfUser();
    is_known_ = known.has_value();
    credential_ = known ? std::move(*known) : CredentialOfNobody();
    nonce_ = first_.nonce + Base64(RandomBytes(kNonceBytes));
    server_first_ = "r=" + nonce_ + ",s=" + Base64(credential_.salt) +
                    ",i=" + std::to_string(credential_.iterations);
    return server_first_;
  }

  Result<std::string> AnswerFinal(std::string_view token) {
    const Result<ScramClientFinal> final = ParseScramClientFinal(token);
    // librdkafka before 2.6.1 puts its own nonce in front once more, and Kafka lets it.
    if (!final || (final->nonce != nonce_ && final->nonce != first_.nonce + nonce_) ||
        final->channel_binding != first_.gs2_header) {
      return WrongCredentials(name_);
    }
    const std::string text = first_.bare + "," + server_first_ + "," + final->without_proof;
    if (!IsScramProof(mechanism_, credential_, text, final->proof) || !is_known_) {
      return WrongCredentials(name_);
    }
    if (first_.is_token) {
      NoteToken();
      NoteProof({name_, RecheckOfDelegationToken(accounts_, first_.user, mechanism_)});
    } else if (!is_provisional()) {
      NoteProof({name_, RecheckOfScramUser(accounts_, {user_, mechanism_, credential_}), user_});
    }
    Succeed(user_, lifetime_);
    return "v=" + Base64(ScramServerSignature(mechanism_, credential_, text));
  }

  const SaslMechanism name_;
  const ScramMechanism mechanism_;
  const ScramAccounts& accounts_;
  const Clock& clock_;
  ScramClientFirst first_;
  std::string user_;  // who it is that logs in
  std::chrono::milliseconds lifetime_{0};
  ScramCredential credential_;
  bool is_known_ = false;
  std::string nonce_;  // the client's part, then the broker's
  std::string server_first_;
};

// RFC 7628: "n,a=alice,", then the token as auth=Bearer..., each part between bytes 1. A token that
// is not accepted is answered by a text, upon which the client gives up with a byte 1 alone.
class BearerExchange final : public SaslExchange {
 public:
  BearerExchange(const BearerTokens& tokens, const Clock& clock) : tokens_(tokens), clock_(clock) {}

  Result<std::string> Answer(std::string_view message) override {
    constexpr const char* kRefusal = R"({"status":"invalid_token"})";
    if (!token_refusal().empty()) return Fail(Errc::kInvalidArgument, kRefusal);
    const std::vector<std::string_view> parts = Split(message, kBetween);
    if (parts.size() < 3 || !parts[0].starts_with("n,") || !parts[0].ends_with(',')) {
      return WrongCredentials(SaslMechanism::kOauthBearer);
    }
    const Result<BearerToken> token = tokens_.Check(TokenIn(parts), clock_.WallMs());
    NoteClaim(token ? token->user : tokens_.ClaimedUser(TokenIn(parts)));
    if (!token) {
      NoteTokenRefusal("invalid token: " + token.error().detail);
      return kRefusal;
    }
    const std::string_view id = parts[0].size() < 4 ? "" : parts[0].substr(2, parts[0].size() - 3);
    if (!id.empty() && id != "a=" + token->user) return OtherAuthorizationId();
    NoteProof({SaslMechanism::kOauthBearer, RecheckOfBearerToken(*token)});
    Succeed(token->user, token->lifetime);
    return "";
  }

 private:
  static constexpr char kBetween = '\x01';

  static std::string_view TokenIn(const std::vector<std::string_view>& parts) {
    constexpr std::string_view kName = "auth=", kScheme = "bearer ";
    for (const std::string_view part : parts) {
      if (!part.starts_with(kName)) continue;
      const std::string_view value = part.substr(kName.size());
      if (EqualsIgnoringCase(value.substr(0, kScheme.size()), kScheme)) {
        return Trim(value.substr(kScheme.size()));
      }
    }
    return "";
  }

  const BearerTokens& tokens_;
  const Clock& clock_;
};

}  // namespace

std::unexpected<Error> SaslExchange::WrongCredentials(SaslMechanism mechanism) {
  return Refused(" during authentication due to invalid credentials with SASL mechanism " +
                 std::string(ToString(mechanism)));
}

std::unique_ptr<SaslExchange> SaslExchange::Begin(SaslMechanism mechanism,
                                                  const SaslSettings& settings,
                                                  const ScramAccounts& accounts,
                                                  const Clock& clock) {
  if (mechanism == SaslMechanism::kOauthBearer) {
    return std::make_unique<BearerExchange>(*settings.tokens, clock);
  }
  if (mechanism == SaslMechanism::kGssapi) return settings.kerberos->Begin();
  if (mechanism == SaslMechanism::kPlain) return std::make_unique<PlainExchange>(settings);
  return std::make_unique<ScramExchange>(mechanism, accounts, clock);
}

}  // namespace gneiss::server
