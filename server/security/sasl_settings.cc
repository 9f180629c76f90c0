// SPDX-License-Identifier: Apache-2.0
#include "server/security/sasl_settings.h"

#include <algorithm>
#include <array>
#include <utility>

#include <glog/logging.h>

#include "server/base/text.h"
#include "server/config/config_schema.h"
#include "server/config/properties.h"
#include "server/security/jaas_config.h"
#include "server/security/kerberos_client.h"
#include "server/security/kerberos_service.h"
#include "server/security/key_store.h"

namespace gneiss::server {
namespace {

constexpr std::array<std::pair<std::string_view, SaslMechanism>, 5> kMechanisms = {
    {{"PLAIN", SaslMechanism::kPlain},
     {"SCRAM-SHA-256", SaslMechanism::kScramSha256},
     {"SCRAM-SHA-512", SaslMechanism::kScramSha512},
     {"OAUTHBEARER", SaslMechanism::kOauthBearer},
     {"GSSAPI", SaslMechanism::kGssapi}}};

constexpr std::string_view kPlainModule = "PlainLoginModule";
constexpr std::string_view kScramModule = "ScramLoginModule";
constexpr std::string_view kUserOption = "user_";  // user_alice="her password"

constexpr const char* kEnabled = "sasl.enabled.mechanisms";
constexpr const char* kJaasConfig = "sasl.jaas.config";

Result<std::vector<JaasEntry>> ReadJaasFile(const ListenerSettings& settings,
                                            std::string_view listener, WatchedFiles& files) {
  const Result<std::string> text = files.Read(std::string(*settings.Find(kJaasFileKey)));
  if (!text) return settings.Wrong(kJaasFileKey, text.error().detail);
  auto sections = ParseJaasFile(*text);
  if (!sections) return settings.Wrong(kJaasFileKey, sections.error().detail);
  for (const std::string& name :
       {LowerCase(listener) + ".KafkaServer", std::string("KafkaServer")}) {
    if (const auto section = sections->find(name); section != sections->end()) {
      for (JaasEntry& entry : section->second) {
        if (!entry.module.ends_with("Krb5LoginModule")) continue;  // passwords stay as written
        for (auto& [option, value] : entry.options)
          ExpandJavaProperties(JavaOptionsOfBroker(), value);
      }
      return std::move(section->second);
    }
  }
  return settings.Wrong(kJaasFileKey, "the file has no section KafkaServer");
}

// The setting that has the login modules of a mechanism.
std::string JaasConfigOf(SaslMechanism mechanism) {
  return LowerCase(ToString(mechanism)) + "." + kJaasConfig;
}

// Where Kafka looks for them: in a setting of this listener and mechanism, else in the file.
Result<std::vector<JaasEntry>> ReadModules(const ListenerSettings& settings,
                                           std::string_view listener, SaslMechanism mechanism,
                                           WatchedFiles& files) {
  const std::string name = JaasConfigOf(mechanism);
  if (const auto text = settings.FindOwn(name)) {
    auto parsed = ParseJaasConfig(*text);
    if (!parsed) return settings.Wrong(name, parsed.error().detail);
    return parsed;
  }
  if (settings.Find(kJaasFileKey)) return ReadJaasFile(settings, listener, files);
  return std::vector<JaasEntry>();
}

Result<std::map<std::string, std::string>> ReadPlainPasswords(const ListenerSettings& settings,
                                                              std::string_view listener,
                                                              WatchedFiles& files,
                                                              const SaslRenewal* renewal) {
  const std::string name = JaasConfigOf(SaslMechanism::kPlain);
  GNEISS_ASSIGN_OR_RETURN(const std::vector<JaasEntry> entries,
                          ReadModules(settings, listener, SaslMechanism::kPlain, files));
  std::map<std::string, std::string> passwords;
  for (const JaasEntry& entry : entries) {
    if (!entry.module.ends_with(kPlainModule)) continue;
    for (const auto& [option, value] : entry.options) {
      if (!option.starts_with(kUserOption) || value.empty()) continue;
      passwords[option.substr(kUserOption.size())] = value;
    }
  }
  if (!passwords.empty() || renewal != nullptr) return passwords;
  return Fail(Errc::kInvalidArgument,
              settings.OwnName(name) +
                  ": PLAIN needs users; give them as org.apache.kafka.common.security.plain."
                  "PlainLoginModule required user_NAME=\"PASSWORD\";");
}

constexpr const char* kKeysUrl = "sasl.oauthbearer.jwks.endpoint.url";

std::string TokenSetting(const ListenerSettings& settings, const char* key) {
  const auto own = settings.FindFor("OAUTHBEARER", key);
  return std::string(own ? *own : settings.Text(key));
}

std::chrono::milliseconds TokenTime(const ListenerSettings& settings, const char* key,
                                    std::chrono::milliseconds unset = {}) {
  const std::string text = TokenSetting(settings, key);
  return text.empty() ? unset : std::chrono::milliseconds(ConfigInteger(text));
}

constexpr const char* kAudience = "sasl.oauthbearer.expected.audience";
constexpr const char* kIssuer = "sasl.oauthbearer.expected.issuer";

// Issuers sign tokens for many services with the same keys: what a token is for and whose it is are
// left open on purpose only.
Result<TokenRules> ReadTokenRules(const ListenerSettings& settings) {
  TokenRules rules;
  for (const std::string_view one : SplitList(TokenSetting(settings, kAudience))) {
    rules.audiences.emplace_back(one);
  }
  rules.issuer = TokenSetting(settings, kIssuer);
  const auto needed = [&](const char* key, const char* unless) {
    return Fail(Errc::kInvalidArgument,
                settings.OwnName(key) + ": OAUTHBEARER needs it, unless " + unless + "=true");
  };
  constexpr const char* kAnyAudience = "sasl.oauthbearer.allow.unverified.audience";
  constexpr const char* kAnyIssuer = "sasl.oauthbearer.allow.unverified.issuer";
  if (rules.audiences.empty() && !ConfigBoolean(TokenSetting(settings, kAnyAudience))) {
    return needed(kAudience, kAnyAudience);
  }
  if (rules.issuer.empty() && !ConfigBoolean(TokenSetting(settings, kAnyIssuer))) {
    return needed(kIssuer, kAnyIssuer);
  }
  rules.user_claim = TokenSetting(settings, "sasl.oauthbearer.sub.claim.name");
  rules.clock_skew = std::chrono::seconds(
      ConfigInteger(TokenSetting(settings, "sasl.oauthbearer.clock.skew.seconds")));
  return rules;
}

// Whom the address may be of: Kafka takes the trust store from the options of the login module.
Result<std::vector<std::string>> ReadTrustedForKeys(const ListenerSettings& settings,
                                                    WatchedFiles& files) {
  const std::string name = "oauthbearer." + std::string(kJaasConfig);
  const auto text = settings.FindOwn(name);
  if (!text) return std::vector<std::string>();
  auto entries = ParseJaasConfig(*text);
  if (!entries) return settings.Wrong(name, entries.error().detail);
  std::map<std::string, std::string> options;
  for (JaasEntry& entry : *entries) options.merge(entry.options);
  const auto path = options.find("ssl.truststore.location");
  if (path == options.end()) return std::vector<std::string>();
  const Result<std::string> bytes = files.Read(path->second);
  if (!bytes) return settings.Wrong(name, path->second + ": " + bytes.error().detail);
  const auto password = options.find("ssl.truststore.password");
  const auto store = ReadTrustStore(
      *bytes, password == options.end() ? std::nullopt : std::optional(password->second));
  if (!store) return settings.Wrong(name, path->second + ": " + store.error().detail);
  std::vector<std::string> trusted;
  for (const Certificate& one : *store) trusted.push_back(AsDer(*one));
  return trusted;
}

Result<std::shared_ptr<const BearerTokens>> UnsecuredTokens(const ListenerSettings& settings,
                                                            const ConfigMap& module_options) {
  const Properties options(module_options);
  const auto skew_ms =
      ParseJavaNumber<std::int32_t>(options.Text("unsecuredValidatorAllowableClockSkewMs", "0"));
  if (!skew_ms || *skew_ms < 0) {
    return settings.Wrong(kEnabled, "unsecuredValidatorAllowableClockSkewMs must be 0 or more");
  }
  TokenRules rules;
  rules.is_unsecured = true;
  rules.requires_issued_at = false;
  rules.clock_skew = std::chrono::ceil<std::chrono::seconds>(std::chrono::milliseconds(*skew_ms));
  rules.user_claim = options.Text("unsecuredValidatorPrincipalClaimName", "sub");
  rules.scope_claim = options.Text("unsecuredValidatorScopeClaimName", "scope");
  for (const std::string_view scope :
       Split(options.Text("unsecuredValidatorRequiredScope", ""), ' ')) {
    if (!scope.empty()) rules.scopes.emplace_back(scope);
  }
  LOG(WARNING) << "OAUTHBEARER accepts unsigned tokens, so anyone can authenticate as any user; "
                  "outside of tests set "
               << settings.OwnName(kKeysUrl);
  return BearerTokens::WithoutKeys(std::move(rules));
}

Result<std::shared_ptr<const BearerTokens>> ReadTokenKeys(const ListenerSettings& settings,
                                                          WatchedFiles& files,
                                                          const FetchTokens& fetch,
                                                          const SaslRenewal* renewal) {
  constexpr std::string_view kFile = "file:";
  constexpr std::chrono::seconds kTimeout{10};  // Java waits for ever
  std::string_view url = settings.FindFor("OAUTHBEARER", kKeysUrl).value_or("");
  const auto wrong = [&](std::string_view why) {
    return Fail(Errc::kInvalidArgument,
                settings.OwnName(kKeysUrl) + "=" + std::string(url) + ": " + std::string(why));
  };
  const bool is_remote = url.starts_with("https://") || url.starts_with("http://");
  if (!url.starts_with(kFile) && !(is_remote && fetch)) {
    return wrong("OAUTHBEARER needs the issuer's keys, at https://HOST/PATH or file:///PATH");
  }
  GNEISS_ASSIGN_OR_RETURN(TokenRules rules, ReadTokenRules(settings));
  if (is_remote) {
    KeysAddress address;
    address.url = url;
    GNEISS_ASSIGN_OR_RETURN(address.trusted, ReadTrustedForKeys(settings, files));
    address.timeout = TokenTime(settings, "sasl.login.connect.timeout.ms", kTimeout) +
                      TokenTime(settings, "sasl.login.read.timeout.ms", kTimeout);
    address.refresh_interval = TokenTime(settings, "sasl.oauthbearer.jwks.endpoint.refresh.ms");
    address.retry_min = TokenTime(settings, "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms");
    address.retry_max = TokenTime(settings, "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms");
    auto tokens = fetch(address, std::move(rules));
    return tokens ? std::move(tokens) : wrong(tokens.error().detail);
  }
  std::string_view path = url.substr(kFile.size());
  while (path.starts_with("//")) path.remove_prefix(1);
  const Result<std::string> keys = files.Read(std::string(path));
  if (!keys) return wrong(keys.error().detail);
  if (renewal != nullptr) {
    auto renewed = BearerTokens::WithoutKeys(std::move(rules));
    if (const Status read = renewed->Renew(*keys); !read) return wrong(read.error().detail);
    return renewed;
  }
  auto tokens = BearerTokens::Make(*keys, std::move(rules));
  if (!tokens) return wrong(tokens.error().detail);
  return std::move(*tokens);
}

std::unexpected<Error> WrongKrb5Module(const ListenerSettings& settings, const std::string& why) {
  const std::string name = JaasConfigOf(SaslMechanism::kGssapi);
  return settings.Wrong(settings.FindOwn(name) ? name : kJaasFileKey, why);
}

// GSSAPI is the default of `mechanism_key`, so a missing module may mean that it was not set.
Result<KerberosLogin> ReadKrb5Module(const ListenerSettings& settings, std::string_view listener,
                                     std::string_view mechanism_key, WatchedFiles& files) {
  GNEISS_ASSIGN_OR_RETURN(const std::vector<JaasEntry> entries,
                          ReadModules(settings, listener, SaslMechanism::kGssapi, files));
  auto login = ReadKerberosLogin(
      entries, settings.FindFor("GSSAPI", kKerberosServiceKey).value_or(""), JavaOptionsOfBroker());
  if (login) return login;
  if (login.error().code != Errc::kNotFound) return WrongKrb5Module(settings, login.error().detail);
  return settings.Wrong(
      mechanism_key,
      login.error().detail + " in " + settings.OwnName(JaasConfigOf(SaslMechanism::kGssapi)) +
          "; other mechanisms are PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 and OAUTHBEARER");
}

Result<std::shared_ptr<const KerberosService>> ReadKerberosService(const ListenerSettings& settings,
                                                                   std::string_view listener,
                                                                   WatchedFiles& files,
                                                                   const SaslRenewal* renewal) {
  constexpr const char* kRules = "sasl.kerberos.principal.to.local.rules";
  GNEISS_ASSIGN_OR_RETURN(const auto modules, ReadKrb5Module(settings, listener, kEnabled, files));
  const KerberosModule* const acceptor = AcceptorModule(modules);
  if (acceptor == nullptr) return WrongKrb5Module(settings, "a listener needs useKeyTab=true");
  const KerberosModule& login = *acceptor;
  const Result<std::string> realm = DefaultRealm();
  if (!realm) return settings.Wrong(kEnabled, realm.error().detail);
  auto rules = KerberosNameRules::Parse(settings.Text(kRules), *realm);
  if (!rules) return settings.Wrong(kRules, rules.error().detail);
  const Result<std::string> keys = files.Read(login.keytab);
  if (!keys)
    return WrongKrb5Module(settings,
                           "keytab " + Quotable(login.keytab) + ": " + keys.error().detail);
  const Status has_key = renewal != nullptr ? Status() : CheckKeytab(login.keytab, login.principal);
  if (!has_key) return WrongKrb5Module(settings, has_key.error().detail);
  return KerberosService::Make(login.principal, *keys, std::move(*rules));
}

}  // namespace

std::string_view ToString(SaslMechanism mechanism) {
  return kMechanisms.at(static_cast<std::size_t>(mechanism)).first;
}

std::optional<SaslMechanism> SaslMechanismNamed(std::string_view name) {
  for (const auto& [known, mechanism] : kMechanisms) {
    if (known == name) return mechanism;
  }
  return std::nullopt;
}

std::vector<std::string> SaslSettings::MechanismNames() const {
  std::vector<std::string> names;
  for (const auto& [mechanism, lifetime] : mechanisms) names.emplace_back(ToString(mechanism));
  return names;
}

std::optional<ConfigMap> UnsecuredTokenOptions(const ListenerSettings& settings,
                                               std::string_view listener, WatchedFiles& files) {
  // Listeners share a JAAS file, and those with signed tokens often have such options, unused.
  for (const char* const key :
       {kSignedTokensOnly, kKeysUrl, kAudience, kIssuer, "sasl.oauthbearer.token.endpoint.url",
        "sasl.oauthbearer.jwt.validator.class", "sasl.oauthbearer.allow.unverified.audience",
        "sasl.oauthbearer.allow.unverified.issuer"}) {
    if (settings.IsSetForAnyListener(key)) return std::nullopt;
  }
  const auto handler = settings.FindFor("OAUTHBEARER", "sasl.server.callback.handler.class");
  if (handler && !handler->ends_with(".OAuthBearerUnsecuredValidatorCallbackHandler"))
    return std::nullopt;
  const auto entries = ReadModules(settings, listener, SaslMechanism::kOauthBearer, files);
  if (!entries) return std::nullopt;
  const auto is_unsecured = [](const auto& option) {
    return option.first.starts_with("unsecured");
  };
  for (const JaasEntry& entry : *entries) {
    if (entry.module.ends_with("OAuthBearerLoginModule") &&
        std::ranges::any_of(entry.options, is_unsecured))
      return entry.options;
  }
  return std::nullopt;
}

Result<SaslSettings> ReadSaslSettings(const ListenerSettings& settings, std::string_view listener,
                                      WatchedFiles& files, const FetchTokens& fetch,
                                      SaslRenewal* renewal) {
  SaslSettings sasl;
  const std::string_view enabled = settings.Text(kEnabled);
  for (const std::string_view name : SplitList(enabled)) {
    const std::optional<SaslMechanism> mechanism = SaslMechanismNamed(name);
    if (!mechanism) {
      return settings.Wrong(
          kEnabled,
          "the listener " + std::string(listener) +
              " can have PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER and GSSAPI, not " +
              std::string(name));
    }
    const auto lifetime = settings.FindFor(name, "connections.max.reauth.ms");
    sasl.mechanisms[*mechanism] = std::chrono::milliseconds(ConfigInteger(lifetime.value_or("0")));
  }
  if (sasl.mechanisms.empty()) return settings.Wrong(kEnabled, "it must name a mechanism");
  const auto take = [&](SaslMechanism mechanism, auto member, auto read) -> Status {
    if (!read) {
      if (renewal == nullptr) return std::unexpected(read.error());
      renewal->status = std::unexpected(read.error());
      if (!renewal->old.mechanisms.contains(mechanism)) sasl.mechanisms.erase(mechanism);
    }
    sasl.*member = read ? *read : renewal->old.*member;
    return {};
  };
  if (sasl.mechanisms.contains(SaslMechanism::kPlain)) {
    GNEISS_RETURN_IF_ERROR(take(SaslMechanism::kPlain, &SaslSettings::plain_passwords,
                                ReadPlainPasswords(settings, listener, files, renewal)));
  }
  if (sasl.mechanisms.contains(SaslMechanism::kOauthBearer)) {
    const auto unsecured = UnsecuredTokenOptions(settings, listener, files);
    GNEISS_RETURN_IF_ERROR(take(SaslMechanism::kOauthBearer, &SaslSettings::tokens,
                                unsecured ? UnsecuredTokens(settings, *unsecured)
                                          : ReadTokenKeys(settings, files, fetch, renewal)));
  }
  if (sasl.mechanisms.contains(SaslMechanism::kGssapi)) {
    GNEISS_RETURN_IF_ERROR(take(SaslMechanism::kGssapi, &SaslSettings::kerberos,
                                ReadKerberosService(settings, listener, files, renewal)));
  }
  const std::int64_t bytes = ConfigInteger(settings.Text("sasl.server.max.receive.size"));
  if (bytes <= 0) return settings.Wrong("sasl.server.max.receive.size", "it must be above 0");
  sasl.token_bytes_max = static_cast<std::size_t>(bytes);
  return sasl;
}

Result<SaslLogin> ReadSaslLogin(const ListenerSettings& settings, std::string_view listener,
                                std::string_view mechanism_key, WatchedFiles& files) {
  const std::optional<SaslMechanism> mechanism = SaslMechanismNamed(settings.Text(mechanism_key));
  if (!mechanism || *mechanism == SaslMechanism::kOauthBearer) {
    return settings.Wrong(mechanism_key,
                          "brokers can authenticate with PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, "
                          "OAUTHBEARER and GSSAPI");
  }
  if (*mechanism == SaslMechanism::kGssapi) {
    GNEISS_ASSIGN_OR_RETURN(auto kerberos,
                            ReadKrb5Module(settings, listener, mechanism_key, files));
    Result<SaslLogin> login = GssapiLogin(std::move(kerberos));
    return login ? std::move(login) : WrongKrb5Module(settings, login.error().detail);
  }
  GNEISS_ASSIGN_OR_RETURN(const std::vector<JaasEntry> entries,
                          ReadModules(settings, listener, *mechanism, files));
  const std::string_view module = *mechanism == SaslMechanism::kPlain ? kPlainModule : kScramModule;
  for (const JaasEntry& entry : entries) {
    const auto user = entry.options.find("username");
    const auto password = entry.options.find("password");
    if (!entry.module.ends_with(module) || user == entry.options.end()) continue;
    return SaslLogin{.mechanism = std::string(ToString(*mechanism)),
                     .user = user->second,
                     .password = password == entry.options.end() ? "" : password->second};
  }
  return Fail(Errc::kInvalidArgument,
              settings.OwnName(JaasConfigOf(*mechanism)) +
                  ": this broker needs a user to authenticate as; give it as "
                  "org.apache.kafka.common.security." +
                  (*mechanism == SaslMechanism::kPlain ? "plain." : "scram.") +
                  std::string(module) + " required username=\"NAME\" password=\"PASSWORD\";");
}

}  // namespace gneiss::server
