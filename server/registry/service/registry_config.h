// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/base/host_port.h"
#include "server/metadata/topic_config.h"

namespace gneiss::server {

struct RegistryListener {
  HostPort address;
  bool uses_tls = false;
};

// The schema.registry.* settings.
struct RegistryConfig {
  bool enabled = false;
  std::string topic;
  std::int16_t replication_factor = 1;
  std::string compatibility_level;
  std::vector<RegistryListener> listeners{};
};

// An error is a sentence for an operator.
Result<RegistryConfig> ReadRegistryConfig(const ConfigMap& settings);

}  // namespace gneiss::server
