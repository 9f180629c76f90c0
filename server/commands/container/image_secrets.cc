// SPDX-License-Identifier: Apache-2.0
#include "server/commands/container/image_secrets.h"

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "server/base/text.h"
#include "server/commands/container/image_variables.h"
#include "server/config/config_schema.h"
#include "server/config/listener_config.h"
#include "server/config/process_roles.h"
#include "server/security/hashes.h"
#include "server/security/sasl_settings.h"
#include "server/security/scram.h"

namespace gneiss::server {
namespace {

namespace fs = std::filesystem;

constexpr const char* kProtocolMap = "listener.security.protocol.map";
constexpr const char* kMechanismsKey = "sasl.enabled.mechanisms";

struct NamedSecret {
  const char* name;
  const char* setting;
  bool is_password;
};
constexpr NamedSecret kNamedSecrets[] = {
    {"ssl.keystore.filename", "ssl.keystore.location", false},
    {"ssl.truststore.filename", "ssl.truststore.location", false},
    {"ssl.keystore.credentials", "ssl.keystore.password", true},
    {"ssl.truststore.credentials", "ssl.truststore.password", true},
    {"ssl.key.credentials", "ssl.key.password", true},
};

std::string TextOf(const ConfigMap& texts, const std::string& name) {
  const auto found = texts.find(name);
  return found == texts.end() ? "" : found->second;
}

bool MayHaveTls(const ConfigMap& settings) {
  return std::ranges::any_of(
      std::initializer_list<const char*>{"advertised.listeners", "listeners", kProtocolMap},
      [&](const char* name) { return TextOf(settings, name).contains("SSL"); });
}

// The listeners whose protocol is `wanted`.
ProtocolMap ListenersUsing(bool (*wanted)(SecurityProtocol), const ConfigMap& settings) {
  const std::string map = TextOf(settings, kProtocolMap);
  const auto protocols =
      ParseProtocolMap(map.empty() ? *FindBrokerKey(kProtocolMap)->default_value : map);
  if (!protocols) return {};  // who reads the settings says what is wrong
  const std::string listeners = UpperCase(
      TextOf(settings, settings.contains("listeners") ? "listeners" : "advertised.listeners"));
  ProtocolMap matching;
  for (const std::string_view listener : SplitList(listeners)) {
    const auto found = protocols->find(listener.substr(0, listener.find("://")));
    if (found != protocols->end() && wanted(found->second)) matching.insert(*found);
  }
  return matching;
}

struct User {
  std::string name;
  std::string password;
};

User NodeUser(const ConfigMap& variables, const std::string& purpose) {
  return {TextOf(variables, "KAFKA_" + purpose + "_USER"),
          TextOf(variables, "KAFKA_" + purpose + "_PASSWORD")};
}

// Two lists, whose elements end at a comma, a semicolon or a blank.
Result<std::vector<User>> BitnamiUsers(const ConfigMap& variables) {
  const auto words = [&variables](const char* variable) {
    std::string text = TextOf(variables, variable);
    std::ranges::replace_if(text, [](char c) { return c == ';' || c == ' '; }, ',');
    std::vector<std::string> found;
    for (const std::string_view word : SplitList(text)) {
      if (!word.empty()) found.emplace_back(word);
    }
    return found;
  };
  const std::vector<std::string> names = words("KAFKA_CLIENT_USERS");
  const std::vector<std::string> passwords = words("KAFKA_CLIENT_PASSWORDS");
  if (names.size() != passwords.size()) {
    return Fail(Errc::kInvalidArgument, "KAFKA_CLIENT_USERS has " + std::to_string(names.size()) +
                                            " names, and KAFKA_CLIENT_PASSWORDS " +
                                            std::to_string(passwords.size()) + " passwords");
  }
  std::vector<User> users;
  for (std::size_t i = 0; i < names.size(); ++i) users.push_back({names[i], passwords[i]});
  User among_brokers = NodeUser(variables, "INTER_BROKER");
  const bool is_client = std::ranges::find(names, among_brokers.name) != names.end();
  if (!among_brokers.name.empty() && !is_client) users.push_back(std::move(among_brokers));
  return users;
}

std::string InQuotes(const std::string& text) {
  std::string quoted = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') quoted += '\\';
    quoted += c;
  }
  return quoted + '"';
}

std::string PlainModule(const std::vector<User>& users, const std::string& login = "") {
  std::string text = "org.apache.kafka.common.security.plain.PlainLoginModule required" + login;
  for (const User& user : users) text += " user_" + user.name + "=" + InQuotes(user.password);
  return text + ";";
}

std::string ScramModule(const std::string& login) {
  return "org.apache.kafka.common.security.scram.ScramLoginModule required" + login + ";";
}

std::string LoginOptionsOf(const User& user) {
  return " username=" + InQuotes(user.name) + " password=" + InQuotes(user.password);
}

// Has this node authenticate as `self` at `listener`, where `accepted` can log in by PLAIN.
void AddNodeLogin(std::string_view listener, const User& self, std::vector<User> accepted,
                  ConfigMap& settings) {
  if (self.name.empty() || self.password.empty()) return;
  std::ranges::replace(accepted, self.name, self, &User::name);
  const std::string prefix = "listener.name." + LowerCase(listener) + ".";
  const std::string login = LoginOptionsOf(self);
  settings.try_emplace(prefix + "plain.sasl.jaas.config", PlainModule(accepted, login));
  for (const char* const mechanism : {"scram-sha-256", "scram-sha-512"}) {
    settings.try_emplace(prefix + mechanism + ".sasl.jaas.config", ScramModule(login));
  }
}

void AddClusterLogins(const ConfigMap& variables, const std::vector<User>& users,
                      ConfigMap& settings) {
  const Properties properties(settings);
  if (HasControllerRole(properties) && !IsQuorumController(properties)) return;
  const std::string_view protocol = properties.Text("security.inter.broker.protocol", "PLAINTEXT");
  AddNodeLogin(properties.Text("inter.broker.listener.name", protocol),
               NodeUser(variables, "INTER_BROKER"), users, settings);
  const User controller = NodeUser(variables, "CONTROLLER");
  const auto mechanism = properties.Find("sasl.mechanism.controller.protocol");
  if (!mechanism || controller.name.empty()) return;
  for (const std::string_view name : SplitList(properties.Text("controller.listener.names", ""))) {
    AddNodeLogin(name, controller, {controller}, settings);
    settings.try_emplace("listener.name." + LowerCase(name) + "." + kMechanismsKey, *mechanism);
  }
}

// Mounted, or written by what starts the image.
std::optional<std::string> BitnamiFile(const std::string& name, const ConfigMap& variables,
                                       const fs::path& root) {
  std::error_code error;
  for (const fs::path& directory : {MountedConfigDir(variables, root), root / kBitnamiConfigDir}) {
    if (fs::is_regular_file(directory / name, error)) return (directory / name).string();
  }
  return std::nullopt;
}

// A value that stands for the content of `file`, and follows it when it is renewed.
std::string ProvidedBy(const fs::path& file, ConfigMap& settings) {
  const char* const java_class = "org.apache.kafka.common.config.provider.DirectoryConfigProvider";
  if (settings.try_emplace("config.providers.mounted.class", java_class).second) {
    std::string& providers = settings["config.providers"];
    providers += providers.empty() ? "mounted" : ",mounted";
  }
  return "${mounted:" + file.parent_path().string() + ":" + file.filename().string() + "}";
}

Status AddClientAuth(const ConfigMap& variables, ConfigMap& settings) {
  constexpr std::string_view kModes[] = {"none", "requested", "required"};
  for (const auto& [name, value] : variables) {
    const std::string_view listener = ClientAuthListener(name);
    if (value.empty() || (listener.empty() && name != "KAFKA_TLS_CLIENT_AUTH")) continue;
    if (!IsAmong(kModes, LowerCase(Trim(value))))
      return WrongSetting(name, value, "it must be none, requested or required");
    const std::string prefix = listener.empty() ? "" : "listener.name." + LowerCase(listener) + ".";
    settings.try_emplace(prefix + "ssl.client.auth", value);
  }
  return {};
}

Status AddKeyStores(const ConfigMap& variables, const fs::path& root, ConfigMap& settings) {
  const std::string given_type = TextOf(variables, "KAFKA_TLS_TYPE");
  std::string type = LowerCase(Trim(given_type));
  if (type.empty() || type == "pkcs12") type = "jks";  // a .jks file may have either format
  const bool is_pem = type == "pem";
  if (!is_pem && type != "jks")
    return WrongSetting("KAFKA_TLS_TYPE", given_type, "it must be JKS, PKCS12 or PEM");
  const std::string password = TextOf(variables, "KAFKA_CERTIFICATE_PASSWORD");
  ConfigMap found = {{"ssl.key.password", password},
                     {"ssl.keystore.password", is_pem ? "" : password}};
  if (const auto own = BitnamiFile("certs/kafka.keystore." + type, variables, root)) {
    // Bitnami's default, which has no effect on SASL_SSL.
    const auto is_ssl = [](SecurityProtocol protocol) {
      return protocol == SecurityProtocol::kSsl;
    };
    if (!ListenersUsing(is_ssl, settings).empty()) found["ssl.client.auth"] = "required";
    if (is_pem) {
      found["ssl.keystore.key"] = ProvidedBy(fs::path(*own).replace_extension("key"), settings);
      found["ssl.keystore.certificate.chain"] = ProvidedBy(*own, settings);
      found["ssl.keystore.type"] = "PEM";
    } else {
      found["ssl.keystore.location"] = *own;
    }
  }
  std::string trusted = TextOf(variables, "KAFKA_TLS_TRUSTSTORE_FILE");
  if (trusted.empty())
    trusted = BitnamiFile("certs/kafka.truststore." + type, variables, root).value_or("");
  if (!trusted.empty()) {
    found["ssl.truststore.location"] = trusted;
    found["ssl.truststore.type"] = UpperCase(type);
    found["ssl.truststore.password"] = is_pem ? "" : password;
  }
  std::erase_if(found, [](const auto& setting) { return setting.second.empty(); });
  // A store that is given in the other form wins as well.
  if (settings.contains("ssl.keystore.location")) found.erase("ssl.keystore.key");
  if (settings.contains("ssl.keystore.key")) found.erase("ssl.keystore.location");
  if (settings.contains("ssl.truststore.certificates")) found.erase("ssl.truststore.location");
  if (TextOf(settings, "ssl.keystore.type") == "PEM") found.erase("ssl.keystore.password");
  if (is_pem && settings.contains("ssl.keystore.location")) found["ssl.keystore.type"] = "PEM";
  settings.merge(found);
  return {};
}

std::string BitnamiClientMechanism(const ConfigMap& variables, const ConfigMap& settings) {
  if (std::string given = TextOf(variables, "KAFKA_CLIENT_SASL_MECHANISM"); !given.empty())
    return given;
  for (const char* const mechanism : {"SCRAM-SHA-512", "SCRAM-SHA-256"}) {
    if (TextOf(settings, kMechanismsKey).contains(mechanism)) return mechanism;
  }
  return "PLAIN";
}

}  // namespace

Status OpenSecrets(const fs::path& root, ConfigMap& settings) {
  const bool has_tls = MayHaveTls(settings);
  for (const NamedSecret& secret : kNamedSecrets) {
    const auto given = settings.extract(secret.name);
    if (given.empty() || !has_tls || Trim(given.mapped()).empty()) continue;
    const fs::path file = root / "etc/kafka/secrets" / given.mapped();
    std::string value = file.string();
    if (secret.is_password) {
      GNEISS_ASSIGN_OR_RETURN(value, ReadSecret(file));
    }
    settings[secret.setting] = std::move(value);
  }
  return {};
}

Status AddBitnamiSecrets(const ConfigMap& variables, const fs::path& root, ConfigMap& settings) {
  if (MayHaveTls(settings)) {
    GNEISS_RETURN_IF_ERROR(AddClientAuth(variables, settings));
    GNEISS_RETURN_IF_ERROR(AddKeyStores(variables, root, settings));
  }
  const ProtocolMap listeners = ListenersUsing(UsesSasl, settings);
  if (listeners.empty() && !variables.contains("KAFKA_CONTROLLER_USER")) return {};
  GNEISS_ASSIGN_OR_RETURN(const std::vector<User> users, BitnamiUsers(variables));
  const std::optional<std::string> file = BitnamiFile("kafka_jaas.conf", variables, root);
  if (!file) AddClusterLogins(variables, users, settings);
  if (users.empty() && !file) return {};
  settings.try_emplace(kMechanismsKey, "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
  if (file) {
    settings[kJaasFileKey] = *file;
    return {};
  }
  const std::string of_controllers = UpperCase(TextOf(settings, "controller.listener.names"));
  for (const auto& [listener, protocol] : listeners) {
    if (Contains(SplitList(of_controllers), listener)) continue;  // not for clients
    settings.try_emplace("listener.name." + LowerCase(listener) + ".plain.sasl.jaas.config",
                         PlainModule(users));
  }
  return {};
}

Result<std::vector<ScramUser>> BitnamiScramUsers(const ConfigMap& variables,
                                                 const ConfigMap& settings) {
  std::vector<ScramUser> made;
  // The controllers write the first users, also those of listeners that only the brokers have.
  const bool is_controller = IsQuorumController(Properties(settings));
  if (ListenersUsing(UsesSasl, settings).empty() && !is_controller) return made;
  GNEISS_ASSIGN_OR_RETURN(std::vector<User> users, BitnamiUsers(variables));
  const User controller = NodeUser(variables, "CONTROLLER");
  if (is_controller && !controller.name.empty() && !controller.password.empty() &&
      TextOf(settings, "sasl.mechanism.controller.protocol").starts_with("SCRAM")) {
    users.push_back(controller);
  }
  const std::string_view mechanisms =
      Properties(settings).Text(kMechanismsKey, is_controller ? "SCRAM-SHA-256,SCRAM-SHA-512" : "");
  for (const std::string_view name : SplitList(mechanisms)) {
    const std::optional<SaslMechanism> known = SaslMechanismNamed(name);
    if (known != SaslMechanism::kScramSha256 && known != SaslMechanism::kScramSha512) continue;
    const ScramMechanism mechanism =
        known == SaslMechanism::kScramSha256 ? ScramMechanism::kSha256 : ScramMechanism::kSha512;
    for (const User& user : users) {
      if (user.password.empty()) {
        return Fail(Errc::kInvalidArgument,
                    "KAFKA_INTER_BROKER_USER is given, but no KAFKA_INTER_BROKER_PASSWORD");
      }
      made.push_back({user.name, mechanism,
                      CredentialOf(mechanism, user.password, ScramSalt(), kScramIterationsMin)});
    }
  }
  return made;
}

ConfigMap BitnamiClientSettings(const ConfigMap& variables, const ConfigMap& settings) {
  ConfigMap client;
  for (const auto& [name, value] : settings) {
    if (name.starts_with("ssl.key") || name.starts_with("ssl.truststore.") ||
        name.starts_with("config.providers"))
      client[name] = value;
  }
  const ProtocolMap listeners = ListenersUsing(UsesSasl, settings);
  const std::string name = UpperCase(TextOf(variables, "KAFKA_CLIENT_LISTENER_NAME"));
  const auto listener = listeners.find(name.empty() ? "CLIENT" : name);
  if (listener == listeners.end()) return client;
  const std::string mechanism = BitnamiClientMechanism(variables, settings);
  client["security.protocol"] = ToString(listener->second);
  client["sasl.mechanism"] = mechanism;
  const Result<std::vector<User>> users = BitnamiUsers(variables);
  if (users && !users->empty() && variables.contains("KAFKA_CLIENT_USERS")) {
    const std::string login = LoginOptionsOf(users->front());
    client["sasl.jaas.config"] = mechanism == "PLAIN" ? PlainModule({}, login) : ScramModule(login);
  }
  return client;
}

std::vector<std::string> UnusedSecretVariables(const ConfigMap& variables,
                                               const ConfigMap& settings) {
  const ProtocolMap tls = ListenersUsing(UsesTls, settings);
  const ProtocolMap sasl = ListenersUsing(UsesSasl, settings);
  // A node of a cluster also needs secrets for the listeners of other nodes.
  const Properties properties(settings);
  const bool is_member = !HasControllerRole(properties) || IsQuorumController(properties);
  const std::string of_others = is_member ? TextOf(settings, kProtocolMap) : "";
  const auto is_unused = [&](const std::string& name, const std::string& value) {
    if (const auto listener = ClientAuthListener(name); !listener.empty())
      return !tls.contains(listener);
    if (name == "KAFKA_CLIENT_LISTENER_NAME") return !sasl.contains(UpperCase(value));
    const auto use = UseOfVariable(name);
    if (use == VariableUse::kSasl) return sasl.empty() && !of_others.contains("SASL");
    const bool is_tls = use == VariableUse::kTls || name.starts_with("KAFKA_SSL_");
    return is_tls && tls.empty() && !of_others.contains("SSL");
  };
  std::vector<std::string> unused;
  for (const auto& [name, value] : variables) {
    if (!value.empty() && is_unused(name, value)) unused.push_back(name);
  }
  return unused;
}

}  // namespace gneiss::server
