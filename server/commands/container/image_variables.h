// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "server/metadata/topic_config.h"

// The environment variables of the images of Apache Kafka, Confluent and Bitnami.
// `root`: of the file system.
namespace gneiss::server {

inline constexpr std::string_view kVariablePrefix = "KAFKA_";
inline constexpr std::string_view kBitnamiPrefix = "KAFKA_CFG_";
inline constexpr const char* kBitnamiConfigDir = "opt/bitnami/kafka/config";

// What the images' scripts use a variable for, if not for a broker setting.
enum class VariableUse {
  kStartup,
  kFile,  // NAME_FILE
  kSasl,
  kTls,
  kJvmOptions,
  kHeap,
  kJmx,
  kLog4j,
  kZooKeeper,
  kFormat,
  kFixedPath,
  kUnsupported,
};
std::optional<VariableUse> UseOfVariable(std::string_view name);

// The listener in KAFKA_TLS_<LISTENER>_CLIENT_AUTH; empty for any other name.
std::string_view ClientAuthListener(std::string_view name);

// The broker setting that the variable `name` sets, if any.
std::optional<std::string> SettingOfVariable(std::string_view name, const ConfigMap& variables);

// Whether the container was set up for Bitnami's image.
bool IsBitnami(const ConfigMap& variables, const std::filesystem::path& root);
std::filesystem::path MountedConfigDir(const ConfigMap& variables,
                                       const std::filesystem::path& root);

// The JAAS file that the JVM's options name, or "".
std::string JaasFileOfVariables(const ConfigMap& variables);

// The content of a regular file, without the line ends at its end.
Result<std::string> ReadSecret(const std::filesystem::path& path);

// Replaces Bitnami's NAME_FILE, NAME_COMMAND and legacy names with the variables that they stand
// for, and adds its default user names. A NAME_FILE whose file cannot be read stays.
Result<ConfigMap> ResolveImageVariables(ConfigMap variables,
                                        std::chrono::milliseconds command_timeout,
                                        const std::filesystem::path& root = "/");

}  // namespace gneiss::server
