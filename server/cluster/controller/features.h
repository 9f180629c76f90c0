// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

#include "server/config/broker_config.h"
#include "server/config/config_schema.h"
#include "server/metadata/default_replication.h"
#include "server/metadata/metadata_records.h"
#include "server/metadata/metadata_version.h"

namespace gneiss::server {

// A feature whose level the cluster agrees on (KIP-584), and the levels of it that this broker
// serves. One that is not served at all is left out, so that clients do not use it.
struct Feature {
  std::string_view name;
  std::int16_t min = 0;
  std::int16_t max = 0;
  std::int16_t at_birth = 0;       // what a new cluster begins with; 0: not finalized
  std::int16_t default_since = 0;  // a cluster that begins at a lower metadata.version has level 0
};

inline constexpr std::string_view kEligibleLeaderReplicasFeature =
    "eligible.leader.replicas.version";
// Set by a control record, never by a FeatureLevelRecord: 1 in our quorum, 0 when standalone.
inline constexpr std::string_view kKraftVersionFeature = "kraft.version";
// Members of a cluster are content with either way in which controllers keep their voters.
inline constexpr std::int16_t kKraftVersionOfMembers = 1;

// The protocol of consumer groups (KIP-848).
inline constexpr std::string_view kGroupVersionFeature = "group.version";

// Share groups (KIP-932); level 2 adds dead-letter queues (KIP-1191).
inline constexpr std::string_view kShareVersionFeature = "share.version";
// A cluster that begins at a lower metadata.version has at most level 1.
inline constexpr std::int16_t kShareVersion2DefaultSince = 31;

// Streams groups (KIP-1071).
inline constexpr std::string_view kStreamsVersionFeature = "streams.version";

// The rules of transactions: from 2 on each one has an epoch of its own (KIP-890).
inline constexpr std::string_view kTransactionVersionFeature = "transaction.version";

// By name. ApiVersions tells of them, registrations carry them, UpdateFeatures keeps to them.
inline constexpr std::array kFeatures{
    Feature{kEligibleLeaderReplicasFeature, 0, 1, 1, 26},
    Feature{kGroupVersionFeature, 0, 1, 1, 22},
    Feature{kKraftVersionFeature, 0, 0, 0},
    Feature{kMetadataVersionFeature, kMetadataVersionMin, kMetadataVersion, kMetadataVersion},
    Feature{kShareVersionFeature, 0, 2, 2, 28},
    Feature{kStreamsVersionFeature, 0, 1, 1, 29},
    Feature{kTransactionVersionFeature, 0, 2, 2, 24},
};

// The level of a new cluster that begins at `metadata_version`.
inline std::int16_t BootstrapLevel(const Feature& feature, std::int16_t metadata_version) {
  if (metadata_version < feature.default_since) return 0;
  if (feature.name == kShareVersionFeature && metadata_version < kShareVersion2DefaultSince)
    return 1;
  return feature.at_birth;
}

inline const Feature* FindFeature(std::string_view name) {
  const auto* const found = std::ranges::find(kFeatures, name, &Feature::name);
  return found == kFeatures.end() ? nullptr : found;
}

// Never finalized. A broker that registers it reports the log ends of offline partitions, and a
// controller that registers it elects the longest log.
inline constexpr std::string_view kUncleanRecoveryFeature = "gneiss.unclean.recovery";

// Never finalized. A broker that registers it enforces the configs of server/config/event_topics.h.
inline constexpr std::string_view kEventsFeature = "gneiss.events";
// A controller that registers this level knows kAutoCreatedConfig.
inline constexpr std::int16_t kAutoCreatedLevel = 2;

inline Feature DefaultReplicationFeature(const BrokerConfig& config) {
  const auto stated = config.static_values.find(kMinIsrConfig);
  const std::int64_t min_isr =
      stated == config.static_values.end() ? 0 : ConfigInteger(stated->second);
  return {kDefaultReplicationFeature, 0,
          static_cast<std::int16_t>(std::min<std::int64_t>(min_isr + 1, INT16_MAX))};
}

// Never finalized. A broker that registers it applies a topic's ACLs to its internal dead letters.
inline constexpr std::string_view kDeadLetterAclsFeature = "gneiss.dead.letter.acls";

// The features that our controller quorum can finalize.
inline std::vector<Feature> QuorumFeatures() {
  std::vector<Feature> features(kFeatures.begin(), kFeatures.end());
  std::ranges::find(features, kKraftVersionFeature, &Feature::name)->max = kKraftVersionOfMembers;
  return features;
}

// The features that a broker of a cluster registers.
inline std::vector<Feature> MemberFeatures() {
  std::vector<Feature> features = QuorumFeatures();
  features.push_back({kUncleanRecoveryFeature, 0, 1});
  features.push_back({kEventsFeature, 0, 1});
  features.push_back({kDeadLetterAclsFeature, 0, 1});
  return features;
}

// The levels that the registration of a broker or controller supports; only 0 if it names none.
template <class Registration>
Feature SupportedRange(const Registration& registration, std::string_view name) {
  for (const auto& feature : registration.features) {
    if (feature.name == name)
      return {name, feature.min_supported_version, feature.max_supported_version};
  }
  return {name};
}

}  // namespace gneiss::server
