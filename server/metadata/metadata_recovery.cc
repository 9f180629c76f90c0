// SPDX-License-Identifier: Apache-2.0
#include "server/metadata/metadata_recovery.h"

#include <cstdint>
#include <limits>

#include "server/base/text.h"

namespace gneiss::server {

std::optional<Offset> RecoveredEndOffset(const MetadataImage& image) {
  const ConfigMap& defaults = image.Configs(ConfigResourceType::kBroker, "");
  const auto found = defaults.find(kRecoveryKey);
  if (found == defaults.end()) return std::nullopt;
  return Offset(ParseNumber<std::int64_t>(found->second).value_or(0));
}

// cleanup.policy stays: it also decides how records are validated and gaps are read.
TopicConfig SuspendCleanupInRecovery(const MetadataImage& image, std::string_view topic,
                                     TopicConfig config) {
  if (!IsInRecovery(image) || IsInternalTopic(topic)) return config;
  config.retention_ms = config.retention_bytes = -1;
  config.min_compaction_lag_ms = config.max_compaction_lag_ms =
      std::numeric_limits<std::int64_t>::max();
  return config;
}

}  // namespace gneiss::server
