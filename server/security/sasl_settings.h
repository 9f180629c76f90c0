// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/result.h"
#include "server/config/listener_settings.h"
#include "server/metadata/scram_credential.h"
#include "server/security/bearer_tokens.h"
#include "server/security/sasl_login.h"
#include "server/security/watched_files.h"

namespace gneiss::server {

class KerberosService;

enum class SaslMechanism { kPlain, kScramSha256, kScramSha512, kOauthBearer, kGssapi };
std::string_view ToString(SaslMechanism mechanism);  // "SCRAM-SHA-256"
std::optional<SaslMechanism> SaslMechanismNamed(std::string_view name);

// How clients of one listener authenticate.
struct SaslSettings {
  // One that is enabled, and for how long a login by it lasts; 0: as long as the connection.
  std::map<SaslMechanism, std::chrono::milliseconds> mechanisms;
  std::map<std::string, std::string> plain_passwords;  // by user
  std::shared_ptr<const BearerTokens> tokens{};        // of OAUTHBEARER
  std::shared_ptr<const KerberosService> kerberos{};   // of GSSAPI
  std::size_t token_bytes_max = 0;

  std::vector<std::string> MechanismNames() const;
};

// The settings that a listener has now; null: it accepts nobody. Blocks.
using CurrentSaslSettings = std::function<std::shared_ptr<const SaslSettings>()>;

// With what this broker logs in to others that have such a listener. `mechanism_key` is the setting
// that names the mechanism; user and password are those of the listener's login module for it.
// Errors as those of ReadSaslSettings.
Result<SaslLogin> ReadSaslLogin(const ListenerSettings& settings, std::string_view listener,
                                std::string_view mechanism_key, WatchedFiles& files);

// The credential of a user, if there is one.
using ScramUsers =
    std::function<std::optional<ScramCredential>(const std::string& user, ScramMechanism)>;

// A delegation token as a user of SCRAM: his name is its id.
struct ScramToken {
  std::string owner;  // who is logged in by it
  ScramCredential credential{};
  TimestampMs expires = 0;
};
using ScramTokens = std::function<std::optional<ScramToken>(const std::string& id, ScramMechanism)>;

// Who can log in by SCRAM.
struct ScramAccounts {
  ScramUsers users{};
  ScramTokens tokens{};  // may be none
  // May be none. They take precedence, and the server restricts their sessions.
  ScramUsers provisional_users{};
};

// Added to the settings where dynamic configs choose the mechanisms or their login modules.
inline constexpr const char* kSignedTokensOnly = "signed tokens only";

// The options of OAuthBearerLoginModule, if the listener asks for Kafka's unsecured tokens by name
// and the broker has no setting for signed ones.
std::optional<ConfigMap> UnsecuredTokenOptions(const ListenerSettings& settings,
                                               std::string_view listener, WatchedFiles& files);

// Where the keys are by which tokens are checked, if not in a file.
struct KeysAddress {
  std::string url;                   // http:// or https://
  std::vector<std::string> trusted;  // certificates in DER; empty: those that the system trusts
  std::chrono::milliseconds timeout{0};
  std::chrono::milliseconds refresh_interval{0};
  std::chrono::milliseconds retry_min{0};
  std::chrono::milliseconds retry_max{0};
};
// Gets them, and renews them for as long as somebody holds the result. Blocks. An error is the end
// of a sentence for an operator.
using FetchTokens =
    std::function<Result<std::shared_ptr<const BearerTokens>>(const KeysAddress&, TokenRules)>;

// For settings that are read again. To have no users or no keys is then a revocation rather than a
// mistake, and a mechanism that cannot be read stays as in `old` without holding back the others.
struct SaslRenewal {
  const SaslSettings& old;
  Status status{};  // the error of such a mechanism
};

// The SASL settings of a listener. An error is one sentence: which key, which value, what is
// allowed. Reads the files that the settings name: users of PLAIN, keys of OAUTHBEARER, which
// `fetch` gets from elsewhere.
Result<SaslSettings> ReadSaslSettings(const ListenerSettings& settings, std::string_view listener,
                                      WatchedFiles& files, const FetchTokens& fetch = {},
                                      SaslRenewal* renewal = nullptr);

}  // namespace gneiss::server
