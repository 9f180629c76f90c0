// SPDX-License-Identifier: Apache-2.0
#include "server/commands/container/image_files.h"

#include <sys/stat.h>

#include <algorithm>
#include <fstream>
#include <string>
#include <string_view>
#include <system_error>

#include "server/commands/container/image_variables.h"
#include "server/config/properties.h"
#include "server/config/properties_file.h"

namespace gneiss::server {
namespace {

namespace fs = std::filesystem;

// The first line of the properties files in packaging/image.
constexpr std::string_view kImageFileMark = "# Provided by the Gneiss image.";
constexpr const char* kApacheMountedDir = "mnt/shared/config";
constexpr const char* kServerProperties = "server.properties";
constexpr const char* kConfluentProperties = "etc/kafka/kafka.properties";

bool IsImageFile(const fs::path& path) {
  std::ifstream file(path);
  std::string line;
  return std::getline(file, line) && line == kImageFileMark;
}

bool IsUserFile(const fs::path& path) {
  std::error_code error;
  return fs::exists(path, error) && !IsImageFile(path);
}

std::string PropertiesLine(const std::string& name, std::string_view value) {
  std::string line = name + "=";
  for (const char c : value) {
    if (c == '\r') continue;
    if (c == '\\' || c == '\n') line += '\\';
    line += c == '\n' ? 'n' : c;
  }
  return line + "\n";
}

std::unexpected<Error> CannotWriteImageFile(const fs::path& path) {
  return Fail(Errc::kStorage, path.string() + " cannot be written");
}

Status UpdateClientFile(const fs::path& path, ConfigMap settings) {
  std::erase_if(settings, [](const auto& setting) { return setting.second.empty(); });
  if (settings.empty() || !IsImageFile(path)) return {};
  GNEISS_ASSIGN_OR_RETURN(ConfigMap before, ReadPropertiesFile(path));
  settings.merge(before);
  // A new file, since it has passwords and the old one is readable by all.
  std::error_code error;
  if (!fs::remove(path, error)) return CannotWriteImageFile(path);
  const mode_t usual = ::umask(0077);
  std::ofstream file(path);
  ::umask(usual);
  file << kImageFileMark << "\n";
  for (const auto& [name, value] : settings) file << PropertiesLine(name, value);
  if (!file.flush()) return CannotWriteImageFile(path);
  return {};
}

Status LinkMountedFiles(const fs::path& mounted, const fs::path& directory) {
  std::error_code error;
  if (fs::equivalent(mounted, directory, error)) return {};
  for (const fs::path& file : VisibleEntries(mounted)) {
    const fs::path link = directory / file.filename();
    if (file.filename() == kServerProperties || IsUserFile(link)) continue;
    fs::remove(link, error);
    fs::create_symlink(file, link, error);
    if (error) return CannotWriteImageFile(link);
  }
  return {};
}

}  // namespace

bool IsGneissImage(const fs::path& root) { return IsImageFile(root / kConfluentProperties); }

std::optional<fs::path> MountedSettingsFile(const ConfigMap& variables, const fs::path& root) {
  std::error_code error;
  for (const fs::path& directory : {root / kApacheMountedDir, MountedConfigDir(variables, root)}) {
    if (fs::exists(directory / kServerProperties, error)) return directory / kServerProperties;
  }
  // Apache's default file is the same one, and counts only if no variable sets anything.
  fs::path in_place = root / kBitnamiConfigDir / kServerProperties;
  if (!IsUserFile(in_place)) return std::nullopt;
  const bool has_settings = std::ranges::any_of(variables, [&variables](const auto& variable) {
    return SettingOfVariable(variable.first, variables).has_value();
  });
  if (has_settings && !IsBitnami(variables, root)) return std::nullopt;
  return in_place;
}

Result<ConfigMap> EditedSettings(const fs::path& root) {
  const ConfigMap shipped = {{"listeners", "PLAINTEXT://:9092"}, {"log.dirs", "/var/lib/gneiss"}};
  ConfigMap edits;
  for (const fs::path& file :
       {root / kBitnamiConfigDir / kServerProperties, root / kConfluentProperties}) {
    if (!IsImageFile(file)) continue;
    GNEISS_ASSIGN_OR_RETURN(const ConfigMap settings, ReadPropertiesFile(file));
    for (const auto& setting : settings) {
      if (std::ranges::find(shipped, setting) == shipped.end()) edits.insert(setting);
    }
  }
  return edits;
}

std::vector<fs::path> UnreadImageFiles(const ConfigMap& variables, const fs::path& root) {
  const std::optional<fs::path> used = MountedSettingsFile(variables, root);
  std::vector<fs::path> unread;
  for (const fs::path& directory :
       {root / kApacheMountedDir, MountedConfigDir(variables, root), root / kBitnamiConfigDir,
        root / "etc/kafka", root / "etc/kafka/docker", root / "etc/confluent/docker"}) {
    for (const fs::path& file : VisibleEntries(directory)) {
      const std::string name = file.filename().string();
      const bool is_config = name == kServerProperties || name.starts_with("kafka.properties") ||
                             name.contains("log4j");
      std::error_code error;
      if (is_config && IsUserFile(file) && !(used && fs::equivalent(file, *used, error)))
        unread.push_back(file);
    }
  }
  return unread;
}

Status FillBitnamiConfigDir(const ConfigMap& variables, const ConfigMap& client,
                            const fs::path& root) {
  const fs::path directory = root / kBitnamiConfigDir;
  std::error_code error;
  if (!fs::is_directory(directory, error)) return {};
  GNEISS_RETURN_IF_ERROR(LinkMountedFiles(MountedConfigDir(variables, root), directory));
  const Properties given(variables);
  ConfigMap producer = client;
  producer["max.request.size"] = given.Text("KAFKA_CFG_MAX_REQUEST_SIZE", "");
  GNEISS_RETURN_IF_ERROR(UpdateClientFile(directory / "producer.properties", producer));
  ConfigMap consumer = client;
  consumer["max.partition.fetch.bytes"] = given.Text("KAFKA_CFG_MAX_PARTITION_FETCH_BYTES", "");
  return UpdateClientFile(directory / "consumer.properties", consumer);
}

std::vector<fs::path> VisibleEntries(const fs::path& directory) {
  std::vector<fs::path> entries;
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator(directory, error)) {
    if (!entry.path().filename().string().starts_with('.')) entries.push_back(entry.path());
  }
  std::ranges::sort(entries);
  return entries;
}

}  // namespace gneiss::server
