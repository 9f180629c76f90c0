// SPDX-License-Identifier: Apache-2.0
#include "server/security/static_settings.h"

#include <filesystem>
#include <system_error>
#include <utility>

#include <glog/logging.h>

#include "server/base/text.h"
#include "server/config/config_providers.h"
#include "server/config/security_keys.h"

namespace gneiss::server {

StaticSettings::StaticSettings(const BrokerConfig& config)
    : provided_(config.provided_values), values_(config.static_values) {
  for (const auto& [name, value] : config.static_values) {
    if (name.starts_with("config.providers")) providers_[name] = value;
  }
  const MutexLock lock(mutex_);
  ResolveAgain();
}

ConfigMap StaticSettings::Current(WatchedFiles* watched) {
  const MutexLock lock(mutex_);
  if (files_.HaveChanged()) ResolveAgain();
  if (watched != nullptr) *watched = files_;
  return values_;
}

void StaticSettings::ResolveAgain() {
  WatchedFiles files;
  const auto watch = [&files](const std::filesystem::path& path) -> Status {
    files.Watch(path);
    std::error_code error;
    if (std::filesystem::is_regular_file(path, error)) return {};
    return Fail(Errc::kNotFound, path.string() + " is not a regular file");
  };
  for (const auto& [name, variable] : provided_) {
    ConfigMap one = providers_;
    one[name] = variable;
    const Result<ConfigMap> resolved = ResolveVariables(one, watch);
    Status valid = resolved ? CheckSecuritySetting(name, resolved->at(name))
                            : std::unexpected(resolved.error());
    // A file is empty while it is rewritten, and an empty trust store would mean the system's.
    if (valid && Trim(resolved->at(name)).empty() && !Trim(values_[name]).empty()) {
      valid = Fail(Errc::kInvalidArgument, name + " has become empty");
    }
    if (valid) values_[name] = resolved->at(name);
    LOG_IF(WARNING, !valid) << "a setting keeps its last value: " << valid.error().detail;
  }
  files_ = std::move(files);
}

}  // namespace gneiss::server
