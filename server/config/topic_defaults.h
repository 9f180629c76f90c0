// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "server/config/broker_config.h"

namespace gneiss::server {

// For topics that a broker creates by itself. Its own file takes precedence; -1 leaves the value to
// the controller.
struct TopicDefaults {
  std::int32_t num_partitions = -1;
  std::int16_t replication_factor = -1;

  static TopicDefaults Of(const BrokerConfig& config) {
    TopicDefaults own;
    if (!config.quorum) return own;
    if (config.static_values.contains("num.partitions")) own.num_partitions = config.num_partitions;
    if (config.static_values.contains("default.replication.factor"))
      own.replication_factor = config.default_replication_factor;
    return own;
  }
};

}  // namespace gneiss::server
