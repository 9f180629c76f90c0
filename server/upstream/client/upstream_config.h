// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "server/base/host_port.h"
#include "server/config/broker_config.h"
#include "server/metadata/topic_link.h"
#include "server/net/client/peer_connection.h"
#include "server/net/client/route.h"

namespace re2 {
class RE2;
}

namespace gneiss::server {

// An RE2 expression for whole names. An empty one matches nothing. Threads: any.
class NamePattern {
 public:
  static Result<NamePattern> Parse(const std::string& expression);
  bool Matches(std::string_view name) const;
  bool empty() const { return expression_ == nullptr; }

 private:
  std::shared_ptr<const re2::RE2> expression_;
};

// What a batch adds to a Produce request besides its own bytes, at most.
inline constexpr std::size_t kProduceOverheadMax = 1024;

// The upstream.* settings.
struct UpstreamConfig {
  std::vector<HostPort> bootstrap_servers{};
  std::string cluster_id{};  // empty: not configured
  Route route{};
  SecureConnection secure{};
  bool uses_tls = false;
  bool uses_msk_iam = false;     // MSK limits the rate of logins
  bool has_credentials = false;  // a SASL login or a client certificate
  NamePattern forward_topics{};
  NamePattern mirror_topics{};
  NamePattern cache_topics{};
  NamePattern groups{};
  std::optional<std::chrono::milliseconds> cache_retention{};  // none: as much as upstream has
  bool caches_whole_partitions = false;
  bool read_only = false;
  std::chrono::milliseconds refresh_interval{30'000};
  std::int32_t request_bytes_max = 1'000'000;

  // The mode of the first pattern that matches; kLocal if none does, and for internal topics.
  UpstreamMode ModeFor(std::string_view topic) const;
};

// None without upstream.bootstrap.servers. Reads key stores. An error names the setting.
// REQUIRES: ParseBrokerConfig has accepted the settings.
Result<std::optional<UpstreamConfig>> ReadUpstreamConfig(const ConfigMap& settings);

}  // namespace gneiss::server
