// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/metadata/scram_credential.h"
#include "server/metadata/topic_config.h"

namespace gneiss::server {

// The settings of a broker that runs in the place of an image of Apache Kafka, Confluent or
// Bitnami: those of /mnt/shared/config/server.properties, and over them those of the variables, of
// which KAFKA_NUM_PARTITIONS is num.partitions. Where they don't say it, the broker listens on all
// interfaces, and keeps its data in the volume that such an image has. `root`: of the file system.
// `variables`: from ResolveImageVariables.
Result<ConfigMap> ContainerSettings(const ConfigMap& variables,
                                    const std::filesystem::path& root = "/");

// What such an image gives a new data directory: users of SCRAM, and the cluster's id ("": any).
// Users are also those that kafka-storage has left wherever such an image has its data.
Result<std::vector<ScramUser>> ContainerUsers(const ConfigMap& variables, const ConfigMap& settings,
                                              const std::filesystem::path& root = "/");
std::string ContainerClusterId(const ConfigMap& variables);
// The id of `kafka-storage format` with one of the image's files, whose log.dirs may not be that of
// `settings`. For a standalone broker only.
std::string FormattedClusterId(const ConfigMap& settings, const std::filesystem::path& root = "/");

// Whether ContainerSettings knows more of listeners than their defaults.
bool SayHowToListen(const ConfigMap& variables, const std::filesystem::path& root = "/");

// Whether a volume is mounted at or above the directory, and whether it has a broker's data.
bool IsMounted(const std::filesystem::path& directory, const std::filesystem::path& root);
bool HasData(const std::filesystem::path& directory);

}  // namespace gneiss::server
