// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "server/metadata/topic_config.h"

// Compares broker settings by how well they protect records. Threads: any.
namespace gneiss::server {

inline constexpr char kRetentionMs[] = "log.retention.ms";
// With the default of one of these, a leader would delete what another broker is to keep.
inline constexpr const char* kRetentionSettings[] = {"log.cleaner.delete.retention.ms",
                                                     "log.cleaner.min.compaction.lag.ms",
                                                     "log.cleanup.policy", kRetentionMs};

// Derives kRetentionMs from the settings in minutes and hours.
void AddRetentionMs(ConfigMap& settings);
// Adds what `settings` protect better than the defaults and than `best`.
void KeepMostProtective(const ConfigMap& settings, ConfigMap& best);
// Under that name, or in a coarser unit.
bool IsStatedIn(const ConfigMap& given, const std::string& name);
// Those of kRetentionSettings that `given` states.
ConfigMap StatedRetention(const ConfigMap& given);

}  // namespace gneiss::server
