// SPDX-License-Identifier: Apache-2.0
#include "server/commands/container/container_setup.h"

#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "protocol/base/utf8.h"
#include "server/base/text.h"
#include "server/commands/container/bash.h"
#include "server/commands/container/container_settings.h"
#include "server/commands/container/image_files.h"
#include "server/commands/container/image_secrets.h"
#include "server/commands/container/image_variables.h"
#include "server/config/config_schema.h"
#include "server/config/properties.h"
#include "server/config/properties_file.h"
#include "server/security/jaas_config.h"

namespace gneiss::server {
namespace {

namespace fs = std::filesystem;

constexpr const char* kInitScriptsDir = "docker-entrypoint-initdb.d";
constexpr const char* kOnlyForBitnami =
    "it takes a KAFKA_CFG_ variable to enable the conventions of Bitnami's image";

void LogSetup(std::ostream& log, const std::string& text) {
  log << "gneiss: " << PrintableText(text) << '\n';
}

void LogIgnored(std::ostream& log, const std::string& what, const std::string& why) {
  LogSetup(log, "ignoring " + what + ": " + why);
}

bool NamesOnlySecurityFiles(const std::string& name, const std::string& value) {
  const bool is_read = std::ranges::count(kBrokerJavaVariables, std::string_view(name)) > 0;
  std::istringstream options(value);
  for (std::string option; options >> option;) {
    if (JaasFileOfVariables({{name, option}}).empty() &&
        !(is_read && option.starts_with("-Djava.security.krb5.conf="))) {
      return false;
    }
  }
  return true;
}

// The paths that kafka-env.sh exports.
bool IsBitnamiPath(std::string_view path) {
  constexpr std::string_view kPaths[] = {"/opt/bitnami/kafka",
                                         "/opt/bitnami/kafka/config",
                                         "/opt/bitnami/kafka/config/certs",
                                         "/opt/bitnami/kafka/config/server.properties",
                                         "/bitnami/kafka",
                                         "/bitnami/kafka/data",
                                         "/docker-entrypoint-initdb.d"};
  return IsAmong(kPaths, path);
}

std::string WhySettingIsIgnored(const std::string& name, const ConfigMap& variables) {
  if (!name.starts_with(kVariablePrefix)) return "";
  if (!SettingOfVariable(name, variables))
    return "unknown, or a setting that needs the prefix KAFKA_CFG_ like the others";
  const auto other =
      variables.find(std::string(kBitnamiPrefix) + name.substr(kVariablePrefix.size()));
  const bool differs = other != variables.end() && other->second != variables.at(name);
  return differs ? other->first + " overrides it" : "";
}

// Empty if the variable has its effect, or is none of the images'.
std::string WhyVariableIsIgnored(const std::string& name, const ConfigMap& variables,
                                 const fs::path& root) {
  const std::string& value = variables.at(name);
  const auto use = UseOfVariable(name);
  if (!use) return WhySettingIsIgnored(name, variables);
  std::error_code error;
  switch (*use) {
    case VariableUse::kStartup:
      if (name == "KAFKA_MOUNTED_CONF_DIR" && !fs::is_directory(value, error))
        return "there is no such directory";
      if (name.ends_with("CLUSTER_ID") && value != ContainerClusterId(variables))
        return "another variable sets the cluster id";
      if (name.starts_with(kBitnamiPrefix) && !fs::exists(root / kBitnamiConfigDir, error))
        return "for the client files, which only the image has";
      return "";
    case VariableUse::kFile:
      return "the file cannot be read";
    case VariableUse::kSasl:
    case VariableUse::kTls:
      return IsBitnami(variables, root) ? "" : kOnlyForBitnami;
    case VariableUse::kJvmOptions:
      if (NamesOnlySecurityFiles(name, value)) return "";
      return "there is no JVM; of its options only -D" + std::string(kJaasFileKey) +
             " and -Djava.security.krb5.conf are read";
    case VariableUse::kHeap:
      return "there is no Java heap; the setting " + std::string(kMemoryMaxBytes) +
             " limits memory";
    case VariableUse::kJmx:
      return "there is no JMX; --http_address serves Prometheus metrics";
    case VariableUse::kLog4j:
      return "there is no Log4j; the log goes to stderr, and GLOG_minloglevel and GLOG_v set its "
             "level";
    case VariableUse::kZooKeeper:
      return "ZooKeeper is never used";
    case VariableUse::kFormat:
      return "a new data directory is always formatted, and its voter set can be changed";
    case VariableUse::kFixedPath:
      return IsBitnamiPath(value) ? "" : "the image's paths are fixed; log.dirs moves the data";
    case VariableUse::kUnsupported:
      break;
  }
  return "not supported by this image";
}

void LogIgnoredVariables(const ConfigMap& variables, std::ostream& log, const fs::path& root) {
  std::map<std::string, std::vector<std::string_view>> by_reason;
  for (const auto& [name, value] : variables) {
    if (!value.empty()) by_reason[WhyVariableIsIgnored(name, variables, root)].push_back(name);
  }
  by_reason.erase("");
  for (const auto& [why, names] : by_reason) LogIgnored(log, Join(names, ", "), why);
}

// Once for each volume. A script that is not executable is sourced, with Bitnami's functions.
Status RunInitScripts(ConfigMap variables, std::ostream& log, const fs::path& root) {
  constexpr const char* kRunner =
      R"([ ! -r "$1" ] || . "$1"; set --; if [ -x "$0" ]; then "$0"; else . "$0"; fi)";
  const fs::path library = root / "opt/bitnami/scripts/kafka-env.sh";
  const fs::path done = root / "bitnami/kafka/.user_scripts_initialized";
  // Some scripts start a temporary broker, which must not run them again.
  const bool is_nested = !variables.try_emplace("GNEISS_IN_INIT_SCRIPT", "true").second;
  std::error_code error;
  if (is_nested || fs::exists(done, error)) return {};
  bool has_run = false;
  for (const fs::path& script : VisibleEntries(root / kInitScriptsDir)) {
    if (script.extension() != ".sh") {
      LogIgnored(log, script.string(), "the name of an init script ends in .sh");
      continue;
    }
    LogSetup(log, "running " + script.string() + "; the broker starts after it");
    log.flush();  // the script may hang
    const Status ran = RunBash({"-ec", kRunner, script.string(), library.string()}, variables);
    if (!ran) return Fail(ran.error().code, script.string() + " failed: " + ran.error().detail);
    has_run = true;
  }
  if (!has_run) return {};
  fs::create_directories(done.parent_path(), error);
  if (!std::ofstream(done))
    LogSetup(log, done.string() + " cannot be written, so the init scripts run at every start");
  return {};
}

void LogOverriddenLogDirs(const ConfigMap& variables, const ConfigMap& settings, std::ostream& log,
                          const fs::path& root) {
  ConfigMap of_files = EditedSettings(root).value_or(ConfigMap());
  if (const auto file = MountedSettingsFile(variables, root))
    of_files.merge(ReadPropertiesFile(*file).value_or(ConfigMap()));
  const auto given = Properties(of_files).Find("log.dirs");
  if (given && given != Properties(settings).Find("log.dirs")) {
    LogIgnored(log, "log.dirs of the settings file", "the data is in " + settings.at("log.dirs"));
  }
}

void LogDerivedListeners(const ConfigMap& variables, const std::string& listeners,
                         std::ostream& log) {
  const bool is_derived = variables.contains("KAFKA_CFG_ADVERTISED_LISTENERS") &&
                          !variables.contains("KAFKA_CFG_LISTENERS") &&
                          !variables.contains("KAFKA_LISTENERS");
  if (!is_derived || listeners.contains(":9092")) return;
  LogSetup(log, "listening on " + listeners +
                    ", where Bitnami's image defaults to port 9092; if that is the published port, "
                    "set KAFKA_CFG_LISTENERS=PLAINTEXT://:9092");
}

Status SetUpBitnami(const ConfigMap& variables, std::ostream& log, const fs::path& root) {
  GNEISS_ASSIGN_OR_RETURN(const ConfigMap settings, ContainerSettings(variables, root));
  const Status filled =
      FillBitnamiConfigDir(variables, BitnamiClientSettings(variables, settings), root);
  if (!filled) LogSetup(log, "the files for clients are incomplete: " + filled.error().detail);
  return RunInitScripts(variables, log, root);
}

}  // namespace

Result<ConfigMap> SetUpContainer(const ConfigMap& variables, std::ostream& log,
                                 const fs::path& root) {
  LogIgnoredVariables(variables, log, root);
  for (const fs::path& file : UnreadImageFiles(variables, root)) {
    const auto used = MountedSettingsFile(variables, root);
    LogIgnored(
        log, file.string(),
        "the configuration comes from " + (used ? used->string() + " and " : "") + "the variables");
  }
  if (IsBitnami(variables, root)) {
    GNEISS_RETURN_IF_ERROR(SetUpBitnami(variables, log, root));
  } else if (!VisibleEntries(root / kInitScriptsDir).empty()) {
    LogIgnored(log, (root / kInitScriptsDir).string(), kOnlyForBitnami);
  }
  // After the init scripts, which may change the files.
  GNEISS_ASSIGN_OR_RETURN(ConfigMap settings, ContainerSettings(variables, root));
  LogOverriddenLogDirs(variables, settings, log, root);
  LogDerivedListeners(variables, settings.at("listeners"), log);
  for (const std::string& name : UnusedSecretVariables(variables, settings)) {
    LogIgnored(log, name, "no listener with a matching security protocol uses it");
  }
  return settings;
}

}  // namespace gneiss::server
