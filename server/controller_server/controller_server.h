// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "server/base/loops/live_tasks.h"
#include "server/base/loops/work_queues.h"
#include "server/broker/admin_server.h"
#include "server/broker/colocated_controller.h"
#include "server/broker/node_security.h"
#include "server/cluster/quorum/quorum_controller.h"
#include "server/cluster/raft/raft_service.h"
#include "server/controller_server/controller_directory.h"
#include "server/controller_server/startup_logins.h"
#include "server/net/dispatch/api_server.h"
#include "server/net/listener_set.h"
#include "server/net/work_loops.h"
#include "server/quota/client_quotas.h"

namespace gneiss::server {

struct ControllerServerOptions {
  BrokerConfig config;         // has a controller
  std::string http_address{};  // of a controller-only node; a combined node's broker serves HTTP
  StandaloneData standalone_data = StandaloneData::kRefuse;
  RaftService::FailureHandler on_failure;
};

// ControllerServer is the controller role of a node: a Raft voter, the controller on top of it, and
// the controller listeners. It shares no thread with a broker in the same process.
// Threads: Start, Stop and the destructor the owner's; the rest any.
class ControllerServer final : public ApiServer, public ColocatedController {
 public:
  // Returns once it listens, without waiting for other nodes. An error is one sentence for an
  // operator. REQUIRES: signals that Go's threads must not get are blocked.
  static Result<std::unique_ptr<ControllerServer>> Start(ControllerServerOptions options);
  ~ControllerServer() override;

  // Transfers leadership and closes the connections. After an error, end the process without
  // destroying the server.
  Status Stop();

  ListenerSet::Listeners listeners() const { return listeners_.open(); }
  std::string http_address() const { return admin_.address(); }
  RaftService& raft() const { return *raft_; }
  std::string cluster_id() const;  // empty: not known yet
  // Whether it has caught up with a leader since it started. Until then its ACLs may be incomplete.
  bool HasLoadedMetadata() const;
  StartupLogins& startup_logins() { return startup_logins_; }
  // For a recovery by another node. None unless this one has started without a metadata log.
  const EncodedCheckpoint& broker_checkpoint() const { return broker_checkpoint_; }

  const BrokerConfig& config() const override { return config_; }
  Clock& clock() const override { return Clock::System(); }
  MetadataSource& metadata() const override { return *controller_; }
  QuorumController& controller() const override { return *controller_; }
  ClientQuotas& quotas() const override { return quotas_; }
  WorkQueues& queues() const override { return queues_; }

  bool LacksQuorum() const override;
  Readiness CheckReadiness() const override;
  void AddMetricsTo(MetricFamilies& out, TlsByListener& tls) const override;
  std::vector<QueueStats> Queues() const override;

 private:
  ControllerServer(BrokerConfig config, std::string http_address);

  ScramAccounts Accounts();
  Status Bind();
  Status OpenQuorum(RaftService::FailureHandler on_failure);
  void LoadBrokerCheckpoint();
  Status Serve();
  PageSources Sources();
  std::string MetricsText() const;
  void AwaitControlledShutdowns() const;

  // In order of construction: what is above outlives what is below.
  BrokerConfig config_;  // constant once Start has completed it
  ControllerDirectory directory_;
  EncodedCheckpoint broker_checkpoint_;  // constant once it listens
  StartupLogins startup_logins_{config_};
  ComplaintLog complaints_{Clock::System()};
  NodeSecurity security_;
  LiveTasks tasks_;
  mutable ClientQuotas quotas_;
  ConnectionCounts connection_counts_;
  ConnectionServices connection_services_;
  LoopWithConnections loop_;
  WorkLoops work_loops_;
  mutable WorkQueues queues_{{}, "controller"};
  std::unique_ptr<RaftService> raft_;
  std::unique_ptr<QuorumController> controller_;
  mutable std::atomic<bool> has_loaded_metadata_ = false;
  ListenerSet listeners_;
  AdminServer admin_;
  bool serving_ = false;
};

// Two checks of a start. The second is for a controller that has no metadata log yet.
Status CheckBootstrapFeatures(const ControllerConfig& controller);
Status CheckNewVotersCanAuthenticate(const BrokerConfig& config);

// REQUIRES: the request came by a controller listener.
inline ControllerServer& ControllerServerOf(const RequestContext& ctx) {
  return static_cast<ControllerServer&>(ctx.server());
}

}  // namespace gneiss::server
