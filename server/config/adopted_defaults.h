// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "server/metadata/topic_config.h"

namespace gneiss::server {

// AdoptedDefaults replaces some of a broker's defaults by the settings of the Kafka brokers in its
// cluster (server/cluster/member/peer_settings.h). Threads: any.
class AdoptedDefaults {
 public:
  // Once, before partitions are opened.
  void Set(ConfigMap values) {
    values_ = std::move(values);
    is_set_.store(true, std::memory_order_release);
  }

  std::optional<std::string_view> Find(std::string_view name) const {
    if (!is_set_.load(std::memory_order_acquire)) return std::nullopt;
    const auto found = values_.find(std::string(name));
    return found == values_.end() ? std::nullopt : std::optional<std::string_view>(found->second);
  }

 private:
  ConfigMap values_;
  std::atomic<bool> is_set_ = false;
};

}  // namespace gneiss::server
