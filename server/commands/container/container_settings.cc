// SPDX-License-Identifier: Apache-2.0
#include "server/commands/container/container_settings.h"

#include <sys/stat.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "engine/format/format.h"
#include "server/commands/container/image_files.h"
#include "server/commands/container/image_secrets.h"
#include "server/commands/container/image_variables.h"
#include "server/config/bootstrap_file.h"
#include "server/config/config_schema.h"
#include "server/config/process_roles.h"
#include "server/config/properties_file.h"
#include "server/security/first_users.h"

namespace gneiss::server {
namespace {

namespace fs = std::filesystem;

// Where images of Kafka have their data, by the folder that a volume is mounted at. The last two
// are the defaults of Kafka itself.
struct DataVolume {
  const char* mounted_at;
  const char* data;
};
constexpr const char* kOwnData = "var/lib/gneiss";
constexpr DataVolume kDataVolumes[] = {
    {"var/lib/kafka/data", "var/lib/kafka/data"},
    {"var/lib/kafka", "var/lib/kafka/data"},
    {"bitnami/kafka/data", "bitnami/kafka/data"},
    {"bitnami/kafka", "bitnami/kafka/data"},
    {"bitnami", "bitnami/kafka/data"},
    {"tmp/kraft-combined-logs", "tmp/kraft-combined-logs"},
    {"tmp/kafka-logs", "tmp/kafka-logs"},
};

// Where there is data of ours, else where somebody has mounted a volume for it.
fs::path DataDirectory(const fs::path& root) {
  if (HasData(root / kOwnData)) return root / kOwnData;
  for (const DataVolume& volume : kDataVolumes) {
    for (const char* const name : {volume.data, volume.mounted_at}) {
      if (HasData(root / name)) return root / name;
    }
  }
  for (const DataVolume& volume : kDataVolumes) {
    if (IsMounted(root / volume.mounted_at, root)) return root / volume.data;
  }
  return root / kOwnData;
}

// The advertised ones, on all interfaces.
std::string ListenersFor(const ConfigMap& settings) {
  const auto advertised = settings.find("advertised.listeners");
  if (advertised == settings.end()) return "PLAINTEXT://0.0.0.0:9092";
  std::string listeners = advertised->second;
  for (std::size_t at = 0; (at = listeners.find("://", at)) != listeners.npos;) {
    at += 3;
    const std::size_t end = std::min(listeners.find(',', at), listeners.size());
    const std::size_t port = listeners.rfind(':', end);
    if (port != listeners.npos && port >= at) listeners.replace(at, port - at, "0.0.0.0");
  }
  return listeners;
}

// The images write `value` into a file of settings, where a backslash joins lines and escapes. A
// line end without one stays, since certificates have them.
Status AddAsInFile(const std::string& setting, std::string_view value, ConfigMap& settings) {
  std::string line = setting + '=';
  bool is_escaped = false;  // the next character, by the backslash before it
  for (const char c : value) {
    if (c == '\r') continue;  // of a Windows editor
    line += c == '\n' && !is_escaped ? std::string_view("\\n") : std::string_view(&c, 1);
    is_escaped = c == '\\' && !is_escaped;
  }
  GNEISS_ASSIGN_OR_RETURN(const ConfigMap read, ParseProperties(line));
  for (const auto& [name, text] : read) settings[name] = text;
  return {};
}

// Those with Bitnami's prefix override the others. The images take some for unset if they are
// empty.
Status AddVariables(const ConfigMap& variables, ConfigMap& settings) {
  constexpr std::string_view kUnsetIfEmpty[] = {"listeners", "advertised.listeners", "log.dirs"};
  for (const bool is_prefixed : {false, true}) {
    for (const auto& [name, value] : variables) {
      if (name.starts_with(kBitnamiPrefix) != is_prefixed) continue;
      const std::optional<std::string> setting = SettingOfVariable(name, variables);
      if (!setting || (value.empty() && IsAmong(kUnsetIfEmpty, *setting))) continue;
      GNEISS_RETURN_IF_ERROR(AddAsInFile(*setting, value, settings));
    }
  }
  return {};
}

// What release 0.2.0 read: the variables and two of the files.
Result<ConfigMap> EarlierContainerSettings(const ConfigMap& variables, const fs::path& root) {
  ConfigMap earlier;
  for (const char* const directory : {"bitnami/kafka/config", "mnt/shared/config"}) {
    earlier = ReadPropertiesFile(root / directory / "server.properties").value_or(earlier);
  }
  GNEISS_RETURN_IF_ERROR(AddVariables(variables, earlier));
  return earlier;
}

// Where the settings of 0.2.0 lead to data, no other file moves the broker to an empty directory.
Status KeepExistingData(const ConfigMap& variables, const fs::path& root, ConfigMap& settings) {
  GNEISS_ASSIGN_OR_RETURN(const ConfigMap earlier, EarlierContainerSettings(variables, root));
  const std::string by_default = DataDirectory(root).string();
  const auto dirs_of = [&by_default](const ConfigMap& values) {
    const Properties properties(values);
    return properties.Text("log.dirs", properties.Text("log.dir", by_default));
  };
  if (std::ranges::any_of(SplitList(dirs_of(earlier)), HasData) &&
      std::ranges::none_of(SplitList(dirs_of(settings)), HasData)) {
    settings["log.dirs"] = dirs_of(earlier);
  }
  return {};
}

// Programs put lists together that end with a comma.
void DropCommaAtEnd(ConfigMap& settings, const char* name) {
  const auto list = settings.find(name);
  if (list != settings.end()) list->second.erase(list->second.find_last_not_of(", ") + 1);
}

// Confluent's image for tests, confluent-local, knows these two names by itself.
void AddProtocolMap(ConfigMap& settings) {
  constexpr const char* kMap = "listener.security.protocol.map";
  const bool is_needed = std::ranges::any_of(settings, [](const auto& setting) {
    return setting.first.ends_with("listeners") && setting.second.contains("PLAINTEXT_HOST://");
  });
  if (!is_needed || settings.contains(kMap)) return;
  settings[kMap] = std::string(*FindBrokerKey(kMap)->default_value) +
                   ",CONTROLLER:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT";
}

// Bitnami's image has a variable for the initial controllers, and the images' own files have the
// controller listener that compose files leave out.
void AddControllerDefaults(const ConfigMap& variables, ConfigMap& settings) {
  const std::string_view initial = Properties(variables).Text("KAFKA_INITIAL_CONTROLLERS", "");
  if (!initial.empty()) settings.try_emplace(kInitialControllersKey, initial);
  const Properties properties(settings);
  if (!IsQuorumController(properties)) return;
  const std::string name =
      settings.try_emplace("controller.listener.names", "CONTROLLER").first->second;
  if (settings.contains("listeners")) return;
  const bool has_others = HasBrokerRole(properties) || settings.contains("advertised.listeners");
  std::string listeners = has_others ? ListenersFor(settings) : "";
  if (!listeners.contains(name + "://")) listeners += (has_others ? "," : "") + name + "://:9093";
  settings["listeners"] = std::move(listeners);
}

}  // namespace

bool IsMounted(const fs::path& directory, const fs::path& root) {
  struct stat here{}, top{};
  return ::stat(directory.c_str(), &here) == 0 && ::stat(root.c_str(), &top) == 0 &&
         here.st_dev != top.st_dev;
}

bool HasData(const fs::path& directory) {
  std::error_code error;
  return fs::exists(directory / engine::format::kFormatFile, error);
}

Result<ConfigMap> ContainerSettings(const ConfigMap& variables, const fs::path& root) {
  ConfigMap settings;
  if (const std::optional<fs::path> file = MountedSettingsFile(variables, root)) {
    GNEISS_ASSIGN_OR_RETURN(settings, ReadPropertiesFile(*file));
  }
  GNEISS_RETURN_IF_ERROR(AddVariables(variables, settings));
  GNEISS_ASSIGN_OR_RETURN(const ConfigMap edits, EditedSettings(root));
  for (const auto& [name, value] : edits) settings[name] = value;
  GNEISS_RETURN_IF_ERROR(KeepExistingData(variables, root, settings));
  if (std::string file = JaasFileOfVariables(variables); !file.empty())
    settings[kJaasFileKey] = std::move(file);
  for (const char* const name : {"listeners", "advertised.listeners"}) {
    DropCommaAtEnd(settings, name);
  }
  AddControllerDefaults(variables, settings);
  AddProtocolMap(settings);
  GNEISS_RETURN_IF_ERROR(OpenSecrets(root, settings));
  if (IsBitnami(variables, root)) {
    GNEISS_RETURN_IF_ERROR(AddBitnamiSecrets(variables, root, settings));
  }
  if (!settings.contains("listeners")) settings["listeners"] = ListenersFor(settings);
  if (!settings.contains("log.dirs") && !settings.contains("log.dir")) {
    settings["log.dirs"] = DataDirectory(root).string();
  }
  return settings;
}

Result<std::vector<ScramUser>> ContainerUsers(const ConfigMap& variables, const ConfigMap& settings,
                                              const fs::path& root) {
  std::vector<ScramUser> users;
  if (IsBitnami(variables, root)) {
    GNEISS_ASSIGN_OR_RETURN(users, BitnamiScramUsers(variables, settings));
  }
  std::set<std::string_view> places = {kOwnData};
  for (const DataVolume& volume : kDataVolumes) places.insert(volume.data);
  for (const std::string_view place : places) {
    // The broker complains of what it cannot read in its own directory.
    std::ranges::move(ReadFirstUsers(root / place).value_or(std::vector<ScramUser>()),
                      std::back_inserter(users));
  }
  return users;
}

std::string ContainerClusterId(const ConfigMap& variables) {
  for (const char* const name : {"CLUSTER_ID", "KAFKA_CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID"}) {
    const auto id = variables.find(name);
    if (id != variables.end() && !id->second.empty()) return id->second;
  }
  return "";
}

std::string FormattedClusterId(const ConfigMap& settings, const fs::path& root) {
  const Properties properties(settings);
  if (!HasControllerRole(properties) || IsQuorumController(properties)) return "";
  Result<ConfigMap> formatted = ReadPropertiesFile(root / kOwnData / kBootstrapFile);
  return formatted ? (*formatted)[kBootstrapStandaloneClusterId] : "";
}

bool SayHowToListen(const ConfigMap& variables, const fs::path& root) {
  return MountedSettingsFile(variables, root) ||
         EditedSettings(root).value_or(ConfigMap()).contains("listeners") ||
         std::ranges::any_of(variables, [](const auto& variable) {
           return variable.first.starts_with(kVariablePrefix) &&
                  !variable.first.ends_with("SCHEMA_REGISTRY_LISTENERS") &&
                  (variable.first.ends_with("LISTENERS") ||
                   variable.first.ends_with("PROCESS_ROLES"));
         });
}

}  // namespace gneiss::server
