// SPDX-License-Identifier: Apache-2.0
#include "server/commands/container/image_variables.h"

#include <algorithm>
#include <system_error>
#include <utility>

#include "server/base/read_file.h"
#include "server/base/text.h"
#include "server/commands/container/bash.h"
#include "server/config/config_schema.h"
#include "server/config/near_misses.h"
#include "server/config/properties.h"
#include "server/security/jaas_config.h"

namespace gneiss::server {
namespace {

namespace fs = std::filesystem;

// The first match counts. A name that ends in an underscore is a prefix.
constexpr std::pair<VariableUse, std::string_view> kImageVariables[] = {
    {VariableUse::kStartup,
     "KAFKA_CLUSTER_ID KAFKA_KRAFT_CLUSTER_ID KAFKA_INITIAL_CONTROLLERS KAFKA_MOUNTED_CONF_DIR "
     "KAFKA_CFG_MAX_REQUEST_SIZE KAFKA_CFG_MAX_PARTITION_FETCH_BYTES"},
    {VariableUse::kSasl,
     "KAFKA_CLIENT_USERS KAFKA_CLIENT_PASSWORDS KAFKA_CLIENT_LISTENER_NAME "
     "KAFKA_CLIENT_SASL_MECHANISM KAFKA_INTER_BROKER_USER KAFKA_INTER_BROKER_PASSWORD "
     "KAFKA_CONTROLLER_USER KAFKA_CONTROLLER_PASSWORD"},
    {VariableUse::kTls,
     "KAFKA_CERTIFICATE_PASSWORD KAFKA_TLS_TYPE KAFKA_TLS_CLIENT_AUTH KAFKA_TLS_TRUSTSTORE_FILE"},
    {VariableUse::kJvmOptions,
     "KAFKA_OPTS KAFKA_JVM_PERFORMANCE_OPTS KAFKA_GC_LOG_OPTS KAFKA_DEBUG JAVA_TOOL_OPTIONS "
     "JDK_JAVA_OPTIONS _JAVA_OPTIONS EXTRA_ARGS CLASSPATH"},
    {VariableUse::kHeap, "KAFKA_HEAP_OPTS"},
    {VariableUse::kJmx, "KAFKA_JMX_ JMX_PORT"},
    {VariableUse::kLog4j, "KAFKA_LOG4J_ KAFKA_TOOLS_LOG4J_LOGLEVEL LOG_DIR"},
    {VariableUse::kZooKeeper,
     "KAFKA_ZOOKEEPER_PROTOCOL KAFKA_ZOOKEEPER_USER KAFKA_ZOOKEEPER_PASSWORD KAFKA_ZOOKEEPER_TLS_ "
     "KAFKA_CUB_ZK_TIMEOUT ZOOKEEPER_SASL_ENABLED KAFKA_ENABLE_KRAFT"},
    {VariableUse::kFormat, "KAFKA_SKIP_KRAFT_STORAGE_INIT KAFKA_KRAFT_VERSION"},
    {VariableUse::kFixedPath,
     "KAFKA_HOME KAFKA_BASE_DIR KAFKA_VOLUME_DIR KAFKA_DATA_DIR KAFKA_DATA_DIRS KAFKA_CONF_DIR "
     "KAFKA_CONF_FILE KAFKA_CERTS_DIR KAFKA_INITSCRIPTS_DIR KAFKA_LOGS_DIRS"},
    {VariableUse::kUnsupported,
     "KAFKA_VERSION KAFKA_EXTRA_FLAGS KAFKA_DAEMON_ KAFKA_CREATE_TOPICS ALLOW_PLAINTEXT_LISTENER "
     "BITNAMI_DEBUG TRACE USE_SYSTEM_CA_CERTS CONFLUENT_SUPPORT_ CONFLUENT_METRICS_"},
};

using VariablePair = std::pair<const char*, const char*>;

constexpr VariablePair kLegacyVariables[] = {
    {"KAFKA_SEGMENT_BYTES", "KAFKA_LOG_SEGMENT_BYTES"},
    {"KAFKA_MAX_MESSAGE_BYTES", "KAFKA_MESSAGE_MAX_BYTES"},
    {"KAFKA_BROKER_USER", "KAFKA_CLIENT_USERS"},
    {"KAFKA_BROKER_PASSWORD", "KAFKA_CLIENT_PASSWORDS"},
    {"KAFKA_CLIENT_LISTENER", "KAFKA_CLIENT_LISTENER_NAME"},
};

// With the variable that each sets, without its prefix. The later one wins.
constexpr VariablePair kCommandVariables[] = {
    {"BROKER_ID_COMMAND", "BROKER_ID"},
    {"KAFKA_BROKER_ID_COMMAND", "BROKER_ID"},
    {"KAFKA_NODE_ID_COMMAND", "NODE_ID"},
    {"KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND", "CONTROLLER_QUORUM_VOTERS"},
    {"KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS_COMMAND", "CONTROLLER_QUORUM_BOOTSTRAP_SERVERS"},
    {"KAFKA_INITIAL_CONTROLLERS_COMMAND", "INITIAL_CONTROLLERS"},
};

void ReplaceAll(std::string& text, std::string_view from, std::string_view to) {
  for (std::size_t at = 0; (at = text.find(from, at)) != text.npos; at += to.size()) {
    text.replace(at, from.size(), to);
  }
}

// As Kafka's image has it: one underscore is a dot, two are one, three are a hyphen.
std::string SettingNamed(std::string_view variable) {
  std::string name = LowerCase(variable);
  ReplaceAll(name, "_", ".");
  ReplaceAll(name, "...", "-");
  ReplaceAll(name, "..", "_");
  return name;
}

std::string BitnamiSettingNamed(std::string_view variable) {
  std::string name = SettingNamed(variable);
  // In listener.name.sasl.ssl.client.auth the listener is SASL.
  if (name.starts_with("listener.name.sasl.") && FindBrokerKey(ListenerKeyBase(name)) != nullptr)
    return name;
  ReplaceAll(name, "sasl.ssl", "sasl_ssl");
  ReplaceAll(name, "sasl.plaintext", "sasl_plaintext");
  return name;
}

bool UsesBitnamiPrefix(const ConfigMap& variables) {
  const auto first = variables.lower_bound(std::string(kBitnamiPrefix));
  return first != variables.end() && first->first.starts_with(kBitnamiPrefix);
}

// NAME, if `name` is a NAME_FILE; else empty.
std::string_view VariableInFile(std::string_view name) {
  constexpr std::string_view kSuffix = "_FILE";
  if (!name.ends_with(kSuffix)) return "";
  name.remove_suffix(kSuffix.size());
  const auto use = UseOfVariable(name);
  if (use) return use == VariableUse::kZooKeeper || use == VariableUse::kUnsupported ? "" : name;
  const bool is_setting =
      name.starts_with(kBitnamiPrefix) &&
      FindBrokerKey(SettingNamed(name.substr(kBitnamiPrefix.size()))) != nullptr;
  return is_setting ? name : "";
}

void ReadVariableFiles(ConfigMap& variables) {
  for (const auto& [name, path] : ConfigMap(variables)) {
    const std::string target(VariableInFile(name));
    if (target.empty()) continue;
    if (const Result<std::string> text = ReadSecret(path)) {
      variables[target] = *text;
      variables.erase(name);
    }
  }
}

Status RunVariableCommands(ConfigMap& variables, std::chrono::milliseconds timeout) {
  for (const auto& [name, target] : kCommandVariables) {
    const auto command = variables.extract(name);
    if (command.empty() || Trim(command.mapped()).empty()) continue;
    const Result<std::string> output = BashOutput(command.mapped(), variables, timeout);
    if (!output)
      return Fail(Errc::kInvalidArgument, std::string(name) + " failed: " + output.error().detail);
    const std::string prefixed = std::string(kBitnamiPrefix) + target;
    variables[variables.contains(prefixed) ? prefixed : std::string(kVariablePrefix) + target] =
        *output;
  }
  return {};
}

// Passwords have no defaults.
void AddDefaultUserNames(ConfigMap& variables) {
  const auto add = [&variables](const char* password, const char* user, const char* name) {
    if (!Properties(variables).Text(password, "").empty() && variables[user].empty())
      variables[user] = name;
  };
  add("KAFKA_CLIENT_PASSWORDS", "KAFKA_CLIENT_USERS", "user");
  add("KAFKA_INTER_BROKER_PASSWORD", "KAFKA_INTER_BROKER_USER", "user");
  add("KAFKA_CONTROLLER_PASSWORD", "KAFKA_CONTROLLER_USER", "controller_user");
}

}  // namespace

std::optional<VariableUse> UseOfVariable(std::string_view name) {
  if (!ClientAuthListener(name).empty()) return VariableUse::kTls;
  for (const auto& [use, names] : kImageVariables) {
    for (const std::string_view known : Split(names, ' ')) {
      if (known.ends_with('_') ? name.starts_with(known) : name == known) return use;
    }
  }
  if (!VariableInFile(name).empty()) return VariableUse::kFile;
  return std::nullopt;
}

std::string_view ClientAuthListener(std::string_view name) {
  constexpr std::string_view kBefore = "KAFKA_TLS_", kAfter = "_CLIENT_AUTH";
  if (!name.starts_with(kBefore)) return "";
  name.remove_prefix(kBefore.size());
  return name.ends_with(kAfter) ? name.substr(0, name.size() - kAfter.size()) : "";
}

std::optional<std::string> SettingOfVariable(std::string_view name, const ConfigMap& variables) {
  if (!name.starts_with(kVariablePrefix) || UseOfVariable(name)) return std::nullopt;
  if (name.starts_with(kBitnamiPrefix))
    return BitnamiSettingNamed(name.substr(kBitnamiPrefix.size()));
  std::string setting = SettingNamed(name.substr(kVariablePrefix.size()));
  // Beside its own prefix Bitnami's image takes the names of its earlier releases only.
  // A protection must not get lost that way.
  const bool is_known = FindBrokerKey(setting) != nullptr || setting.starts_with("zookeeper.") ||
                        IsRestriction(setting) || setting == kOpenListenersKey ||
                        setting.ends_with(".ssl.client.auth") ||
                        !ProtectionMeantBy(setting).empty();
  if (!is_known && UsesBitnamiPrefix(variables)) return std::nullopt;
  return setting;
}

bool IsBitnami(const ConfigMap& variables, const fs::path& root) {
  std::error_code error;
  if (UsesBitnamiPrefix(variables) || fs::exists(MountedConfigDir(variables, root), error))
    return true;
  // Files for the other images have leftovers of Bitnami's, which must not replace their users.
  const bool has_jaas = std::ranges::any_of(variables, [](const auto& variable) {
    return variable.first.ends_with("_SASL_JAAS_CONFIG");
  });
  if (has_jaas || !JaasFileOfVariables(variables).empty()) return false;
  return std::ranges::any_of(variables, [](const auto& variable) {
    const auto use = UseOfVariable(variable.first);
    return use == VariableUse::kSasl || use == VariableUse::kTls ||
           variable.first == "ALLOW_PLAINTEXT_LISTENER";
  });
}

fs::path MountedConfigDir(const ConfigMap& variables, const fs::path& root) {
  const std::string_view given = Properties(variables).Text("KAFKA_MOUNTED_CONF_DIR", "");
  return given.empty() ? root / "bitnami/kafka/config" : fs::absolute(given);
}

std::string JaasFileOfVariables(const ConfigMap& variables) {
  std::string options;
  for (const char* const name : kBrokerJavaVariables) {
    options.append(Properties(variables).Text(name, "")).append(" ");
  }
  return JaasFileIn(options);
}

Result<std::string> ReadSecret(const fs::path& path) {
  std::error_code error;
  // Docker makes a folder where a file that is to be mounted is missing.
  if (fs::is_regular_file(path, error)) {
    if (Result<std::string> text = ReadFileBytes(path.string())) {
      text->erase(text->find_last_not_of("\r\n") + 1);
      return text;
    }
  }
  return Fail(Errc::kNotFound, path.string() + " cannot be read");
}

Result<ConfigMap> ResolveImageVariables(ConfigMap variables,
                                        std::chrono::milliseconds command_timeout,
                                        const fs::path& root) {
  ReadVariableFiles(variables);
  GNEISS_RETURN_IF_ERROR(RunVariableCommands(variables, command_timeout));
  if (!IsBitnami(variables, root)) return variables;
  for (const auto& [legacy, current] : kLegacyVariables) {
    if (variables.contains(current)) continue;
    if (auto given = variables.extract(legacy)) variables[current] = std::move(given.mapped());
  }
  AddDefaultUserNames(variables);
  return variables;
}

}  // namespace gneiss::server
