// SPDX-License-Identifier: Apache-2.0
#include "server/commands/container/ignored_input.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <system_error>

#include "server/base/text.h"
#include "server/commands/container/container_settings.h"
#include "server/commands/container/image_files.h"
#include "server/commands/container/image_secrets.h"
#include "server/commands/container/image_variables.h"
#include "server/config/near_misses.h"
#include "server/config/properties.h"
#include "server/config/properties_file.h"

namespace gneiss::server {
namespace {

namespace fs = std::filesystem;

// A setting that is given another value was overridden, not ignored.
bool IsLostRestriction(const std::string& name, std::string_view value, const ConfigMap& settings) {
  return IsRestriction(name) && !settings.contains(name) && !IsInEffect(name, value, settings);
}

Status CheckExtraFlags(std::string_view flags, const ConfigMap& settings) {
  for (const std::string_view word : Split(flags, ' ')) {
    const std::size_t equals = word.find('=');
    const std::string name(word.substr(0, equals));
    if (equals != word.npos && IsLostRestriction(name, word.substr(equals + 1), settings)) {
      return Fail(Errc::kInvalidArgument,
                  "KAFKA_EXTRA_FLAGS is not read: give " + name + " as a KAFKA_CFG_ variable");
    }
  }
  return {};
}

// The records would be deleted with the container.
Status CheckVolumeIsUsed(const std::string& name, const std::string& volume,
                         const ConfigMap& settings, const fs::path& root) {
  constexpr std::string_view kDataVariables[] = {"KAFKA_DATA_DIR", "KAFKA_DATA_DIRS",
                                                 "KAFKA_LOGS_DIRS", "KAFKA_VOLUME_DIR"};
  const Properties properties(settings);
  const std::string_view data = properties.Text("log.dirs", properties.Text("log.dir", ""));
  if (!IsAmong(kDataVariables, name) || !IsMounted(volume, root) ||
      fs::path(data) != root / "var/lib/gneiss" || data.starts_with(volume) || HasData(data))
    return {};
  return WrongSetting(
      name, volume, "it is not read, so the data would not be in that volume: set KAFKA_LOG_DIRS");
}

Status CheckIgnoredVariable(const std::string& name, const ConfigMap& variables,
                            const ConfigMap& settings, const fs::path& root) {
  const std::string& value = variables.at(name);
  const auto use = UseOfVariable(name);
  std::error_code error;
  if (use == VariableUse::kFile)
    return WrongSetting(name, value, "the file cannot be read: mount it, or remove the variable");
  if (name == "KAFKA_MOUNTED_CONF_DIR" && value != "/bitnami/kafka/config" &&
      !fs::is_directory(value, error))
    return WrongSetting(name, value,
                        "there is no such directory: mount it, or remove the variable");
  if (name == "KAFKA_EXTRA_FLAGS") return CheckExtraFlags(value, settings);
  if (use != VariableUse::kTls || !name.ends_with("_CLIENT_AUTH") ||
      !EqualsIgnoringCase(Trim(value), "required"))
    return CheckVolumeIsUsed(name, value, settings, root);
  if (std::ranges::count(UnusedSecretVariables(variables, settings), name) > 0)
    return WrongSetting(name, value, "it applies to no listener with TLS: correct or remove it");
  if (IsBitnami(variables, root) || settings.contains("ssl.client.auth")) return {};
  return WrongSetting(name, value,
                      "it is read only beside KAFKA_CFG_ variables: set KAFKA_SSL_CLIENT_AUTH");
}

}  // namespace

Status CheckIgnoredFile(const fs::path& file, const ConfigMap& settings) {
  for (const auto& [name, value] : ReadPropertiesFile(file).value_or(ConfigMap())) {
    if (!IsLostRestriction(name, value, settings)) continue;
    return Fail(Errc::kInvalidArgument,
                file.string() + " sets " + name +
                    ", but is not read: give that as a variable, or mount the file as "
                    "/mnt/shared/config/server.properties");
  }
  return {};
}

Status CheckIgnoredInput(const ConfigMap& variables, const ConfigMap& settings,
                         const fs::path& root) {
  for (const auto& [name, value] : variables) {
    if (!value.empty())
      GNEISS_RETURN_IF_ERROR(CheckIgnoredVariable(name, variables, settings, root));
  }
  for (const fs::path& file : UnreadImageFiles(variables, root)) {
    if (file.extension() == ".properties") GNEISS_RETURN_IF_ERROR(CheckIgnoredFile(file, settings));
  }
  return {};
}

Status CheckVariablesOfRun(const ConfigMap& variables, const ConfigMap& settings,
                           const fs::path& root) {
  if (!IsGneissImage(root)) return {};
  for (const auto& [name, value] : variables) {
    const std::optional<std::string> setting = SettingOfVariable(name, variables);
    if (!setting || !IsLostRestriction(*setting, value, settings)) continue;
    return WrongSetting(
        name, value,
        "only `gneiss container` reads variables: add --set=" + *setting + "=..., or remove it");
  }
  return {};
}

}  // namespace gneiss::server
