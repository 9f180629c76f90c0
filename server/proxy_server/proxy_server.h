// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/base/loops/live_tasks.h"
#include "server/broker/admin_server.h"
#include "server/broker/node_security.h"
#include "server/net/complaint_log.h"
#include "server/proxy_server/relay_connection.h"

namespace gneiss::server::proxy {

struct ProxyOptions {
  BrokerConfig config;
  int event_loops = 0;  // 0: as a broker has
  std::string http_address{};
};

// Loads upstream.proxy.faults.file, if it is set.
Status LoadFaultsFile(const ProxyConfig& config, FaultRules& rules);

// ProxyServer is `gneiss --proxy`: see docs/proxy.md. It has no engine and no data directory.
// Threads: the owner's.
class ProxyServer {
 public:
  // Returns once it listens, without waiting for upstream. An error is a sentence for an operator.
  // REQUIRES: the process ignores SIGPIPE.
  static Result<std::unique_ptr<ProxyServer>> Start(ProxyOptions options);
  ~ProxyServer();

  // Those that were configured, without the ports of single nodes.
  std::vector<std::shared_ptr<Listener>> listeners() const;
  std::string http_address() const { return admin_.address(); }

 private:
  ProxyServer(ProxyOptions options, ProxyConfig config);
  Status EnableFaults();
  AdminServer::Parts AdminParts(std::string address);
  Status Open(ListenerConfig listen);
  Result<std::shared_ptr<Listener>> Bind(ListenerOptions options, NodeListeners& owner,
                                         std::optional<BrokerId> node);
  UpstreamNodes::Parts NodeParts(bool serves_http);
  PageSources Sources();
  std::string MetricsText() const;

  // In order of construction: what is above outlives what is below.
  const BrokerConfig settings_;
  const ProxyConfig config_;
  const MetadataImagePtr no_metadata_ = std::make_shared<const MetadataImage>();
  NodeSecurity security_{settings_, [this] { return no_metadata_; }};
  ComplaintLog complaints_{Clock::System()};
  ConnectionCounts counts_;
  LiveTasks tasks_;
  std::unique_ptr<RequestLog> log_;
  FaultRules faults_;
  std::vector<std::unique_ptr<RelayLoop>> loops_;
  WorkQueues queues_;
  std::vector<std::unique_ptr<NodeListeners>> listeners_;
  UpstreamNodes nodes_;
  RelayServices services_;
  AdminServer admin_;
  bool is_serving_ = false;
};

}  // namespace gneiss::server::proxy
