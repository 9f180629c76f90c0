// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "server/tools/cluster_health.h"
#include "server/tools/config_calls.h"

// What `gneiss cluster check-migration` concludes from a cluster's state (docs/migrate.md). Pure.
namespace gneiss::tools {

struct SourceBroker {
  std::int16_t fetch_version_max = 0;
  std::int16_t metadata_version_max = 0;  // that it supports
  std::vector<ConfigEntry> configs{};
  std::int16_t metadata_version = 0;  // finalized
};

struct SourceCluster {
  std::map<std::int32_t, SourceBroker> brokers{};
  std::vector<std::string> tiered_topics{};
  std::vector<std::string> old_format{};  // topics and partitions with message format v0 or v1
  std::vector<std::string> offline{};     // partitions
  Findings unchecked{};                   // by the reason
};

enum class MigrationWay : std::uint8_t { kReassignment, kMirror, kMirrorMaker };
// The best that the versions of all brokers allow.
MigrationWay ChooseWay(const SourceCluster& cluster);

struct MigrationPlan {
  std::string way;  // a sentence
  Findings blockers;
  Findings notes;
  std::string settings;  // a properties file for the new brokers
};
MigrationPlan PlanMigration(SourceCluster cluster);

}  // namespace gneiss::tools
