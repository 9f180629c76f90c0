// SPDX-License-Identifier: Apache-2.0
#include "server/commands/image_secrets.h"

#include <algorithm>
#include <cstddef>
#include <fstream>
#include <initializer_list>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "server/base/text.h"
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
constexpr const char* kBitnamiKeyStores[] = {"opt/bitnami/kafka/config/certs",
                                             "bitnami/kafka/config/certs"};
constexpr const char* kBitnamiJaasFiles[] = {"bitnami/kafka/config/kafka_jaas.conf",
                                             "opt/bitnami/kafka/config/kafka_jaas.conf"};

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

// Without the line ends behind it, as a shell reads it.
Result<std::string> ReadSecret(const fs::path& path) {
  std::ifstream file(path, std::ios::binary);
  std::error_code error;
  // Docker makes a folder where a file that is to be mounted is missing.
  if (!file || !fs::is_regular_file(path, error)) {
    return Fail(Errc::kNotFound, path.string() + " cannot be read");
  }
  std::string text((std::istreambuf_iterator<char>(file)), {});
  text.erase(text.find_last_not_of("\r\n") + 1);
  return text;
}

bool MayHaveTls(const ConfigMap& settings) {
  return std::ranges::any_of(
      std::initializer_list<const char*>{"advertised.listeners", "listeners", kProtocolMap},
      [&](const char* name) { return TextOf(settings, name).contains("SSL"); });
}

// The names of those that there are, in upper case.
std::vector<std::string> ListenersWithSasl(const ConfigMap& settings) {
  const std::string map = TextOf(settings, kProtocolMap);
  const auto protocols =
      ParseProtocolMap(map.empty() ? *FindBrokerKey(kProtocolMap)->default_value : map);
  if (!protocols) return {};  // who reads the settings says what is wrong
  const std::string listeners = UpperCase(
      TextOf(settings, settings.contains("listeners") ? "listeners" : "advertised.listeners"));
  std::vector<std::string> names;
  for (const std::string_view listener : SplitList(listeners)) {
    const auto found = protocols->find(listener.substr(0, listener.find("://")));
    if (found != protocols->end() && UsesSasl(found->second)) names.push_back(found->first);
  }
  return names;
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
  if (!among_brokers.name.empty()) users.push_back(std::move(among_brokers));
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

// Has this node authenticate as `self` at `listener`, where `accepted` can log in by PLAIN.
void AddNodeLogin(std::string_view listener, const User& self, const std::vector<User>& accepted,
                  ConfigMap& settings) {
  if (self.name.empty() || self.password.empty()) return;
  const std::string prefix = "listener.name." + LowerCase(listener) + ".";
  const std::string login =
      " username=" + InQuotes(self.name) + " password=" + InQuotes(self.password);
  settings.try_emplace(prefix + "plain.sasl.jaas.config", PlainModule(accepted, login));
  for (const char* const mechanism : {"scram-sha-256", "scram-sha-512"}) {
    settings.try_emplace(
        prefix + mechanism + ".sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required" + login + ";");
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
std::optional<std::string> OwnJaasFile(const fs::path& root) {
  std::error_code error;
  for (const char* const name : kBitnamiJaasFiles) {
    if (fs::is_regular_file(root / name, error)) return (root / name).string();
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

void AddKeyStores(const ConfigMap& variables, const fs::path& root, ConfigMap& settings) {
  const bool is_pem = TextOf(variables, "KAFKA_TLS_TYPE") == "PEM";
  const std::string password = TextOf(variables, "KAFKA_CERTIFICATE_PASSWORD");
  const std::string client_auth = TextOf(variables, "KAFKA_TLS_CLIENT_AUTH");
  std::error_code error;
  for (const char* const folder : kBitnamiKeyStores) {
    const fs::path own = root / folder / (is_pem ? "kafka.keystore.pem" : "kafka.keystore.jks");
    const fs::path trusted =
        root / folder / (is_pem ? "kafka.truststore.pem" : "kafka.truststore.jks");
    if (!fs::exists(own, error)) continue;
    ConfigMap found = {{"ssl.client.auth", client_auth.empty() ? "required" : client_auth},
                       {"ssl.key.password", password}};
    if (is_pem) {
      found["ssl.keystore.key"] = ProvidedBy(fs::path(own).replace_extension("key"), settings);
      found["ssl.keystore.certificate.chain"] = ProvidedBy(own, settings);
      found["ssl.keystore.type"] = "PEM";
    } else {
      found["ssl.keystore.location"] = own.string();
      found["ssl.keystore.password"] = password;
    }
    if (fs::exists(trusted, error)) {
      found["ssl.truststore.location"] = trusted.string();
      found["ssl.truststore.type"] = is_pem ? "PEM" : "JKS";
      found["ssl.truststore.password"] = is_pem ? "" : password;
    }
    std::erase_if(found, [](const auto& setting) { return setting.second.empty(); });
    // A store that is given in the other form wins as well.
    if (settings.contains("ssl.keystore.location")) found.erase("ssl.keystore.key");
    if (settings.contains("ssl.keystore.key")) found.erase("ssl.keystore.location");
    if (settings.contains("ssl.truststore.certificates")) found.erase("ssl.truststore.location");
    settings.merge(found);
    break;
  }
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
  if (MayHaveTls(settings)) AddKeyStores(variables, root, settings);
  const std::vector<std::string> listeners = ListenersWithSasl(settings);
  if (listeners.empty() && !variables.contains("KAFKA_CONTROLLER_USER")) return {};
  GNEISS_ASSIGN_OR_RETURN(const std::vector<User> users, BitnamiUsers(variables));
  const std::optional<std::string> file = OwnJaasFile(root);
  if (!file) AddClusterLogins(variables, users, settings);
  if (users.empty() && !file) return {};
  settings.try_emplace(kMechanismsKey, "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
  if (file) {
    settings[kJaasFileKey] = *file;
    return {};
  }
  const std::string of_controllers = UpperCase(TextOf(settings, "controller.listener.names"));
  for (const std::string& listener : listeners) {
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
  if (ListenersWithSasl(settings).empty() && !is_controller) return made;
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

}  // namespace gneiss::server
