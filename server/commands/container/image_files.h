// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <optional>
#include <vector>

#include "protocol/base/result.h"
#include "server/metadata/topic_config.h"

// The configuration files of the images of Apache Kafka, Confluent and Bitnami.
// `root`: of the file system.
namespace gneiss::server {

bool IsGneissImage(const std::filesystem::path& root);

// The user's server.properties, which variables override.
std::optional<std::filesystem::path> MountedSettingsFile(const ConfigMap& variables,
                                                         const std::filesystem::path& root);

// What scripts have added to the image's own settings files. It overrides the variables, from which
// the other images would have written those files before.
Result<ConfigMap> EditedSettings(const std::filesystem::path& root);

// The user's files that one of the other images might read, and the broker does not.
std::vector<std::filesystem::path> UnreadImageFiles(const ConfigMap& variables,
                                                    const std::filesystem::path& root);

// Fills Bitnami's config directory, if there is one: links to the mounted files, and
// producer.properties and consumer.properties with `client`. Files of the user are never replaced.
Status FillBitnamiConfigDir(const ConfigMap& variables, const ConfigMap& client,
                            const std::filesystem::path& root);

// Sorted; empty if `directory` cannot be read.
std::vector<std::filesystem::path> VisibleEntries(const std::filesystem::path& directory);

}  // namespace gneiss::server
