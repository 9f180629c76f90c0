// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/config/broker_config.h"
#include "server/upstream/client/upstream_config.h"

namespace gneiss::server::proxy {

inline constexpr char kEnableKey[] = "upstream.proxy.enable";
inline constexpr char kNodeIdsKey[] = "upstream.proxy.node.ids";
inline constexpr char kSniHostKey[] = "upstream.proxy.sni.host";
inline constexpr char kRequestLogKey[] = "upstream.proxy.request.log";
inline constexpr char kFaultsFileKey[] = "upstream.proxy.faults.file";
inline constexpr std::size_t kNodesMax = 1000;
// The ids below this get ports even before upstream has named them.
inline constexpr std::int32_t kUsualNodeIds = 10;

// The host names of the brokers behind one TLS port, such as broker-{id}.example.com.
struct SniPattern {
  std::string before;
  std::string after;

  std::string HostOf(BrokerId node) const { return before + std::to_string(node.value()) + after; }
  std::optional<BrokerId> NodeOf(std::string_view host) const;
};

// Who authenticates with SASL.
enum class Authentication : std::uint8_t {
  kUpstreamDecides,  // clients' SASL requests pass, if they send any
  kClients,          // likewise, and the settings say that upstream requires them
  kProxy,            // with upstream.sasl.*, on each connection
};

struct ProxyConfig {
  UpstreamConfig upstream{};
  Authentication authentication = Authentication::kUpstreamDecides;
  bool has_own_users = false;        // for its SASL listeners
  std::vector<BrokerId> node_ids{};  // their ports follow the listener's; empty: any node, any port
  std::optional<SniPattern> sni{};
  std::string request_log{};  // empty: off
  bool injects_faults = false;
  std::string faults_file{};
};

bool IsProxy(const BrokerConfig& config);

// Whether upstream authenticates the listener's clients with SASL.
bool PassesSasl(const ListenerConfig& listener, const ProxyConfig& config);
// The proxy's own part of the listener. If it passes SASL through, that is only the transport, so
// ssl.client.auth applies without the listener's prefix too.
ListenerConfig AsServed(ListenerConfig listener, const ProxyConfig& config);

// An error names the setting. Settings that a proxy would not enforce are errors too.
Result<ProxyConfig> ReadProxyConfig(const BrokerConfig& config);

}  // namespace gneiss::server::proxy
