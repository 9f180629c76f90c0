// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "server/base/loops/live_tasks.h"
#include "server/broker/broker_impl.h"
#include "server/broker/node_security.h"
#include "server/net/listener_set.h"
#include "server/net/port_offer.h"

namespace gneiss::server {

// JoinListener serves the controller listeners of a standalone broker that is the only voter, and
// notices when another node wants to join (docs/decisions/0036-a-sole-voter-starts-standalone.md).
// Threads: Start and the destructor the owner's; the rest any.
class JoinListener final : public ApiServer {
 public:
  // `config` has a controller. `broker` outlives the listener. `on_join` is called at most once a
  // second, on an event loop. An error is one sentence for an operator.
  static Result<std::unique_ptr<JoinListener>> Start(BrokerConfig config, BrokerImpl& broker,
                                                     std::function<void()> on_join);
  ~JoinListener() override;

  void NoteJoinRequest();  // on its event loop
  bool TakeJoinRequest() { return has_join_request_.exchange(false); }
  // Whether the node would start as a controller, and its broker be admitted by it. Blocks.
  Status CheckCanStartQuorum() const;

  BrokerImpl& broker() const { return broker_; }
  const std::string& cluster_id() const { return broker_.cluster_id(); }
  const BrokerConfig& config() const override { return config_; }
  Clock& clock() const override { return broker_.clock(); }
  MetadataSource& metadata() const override { return broker_.metadata(); }
  Controller& controller() const override { return broker_.controller(); }
  ClientQuotas& quotas() const override { return broker_.quotas(); }
  WorkQueues& queues() const override { return broker_.queues(); }

 private:
  JoinListener(BrokerConfig config, BrokerImpl& broker, std::function<void()> on_join);

  const BrokerConfig config_;
  BrokerImpl& broker_;
  const std::function<void()> on_join_;
  std::atomic<bool> has_join_request_ = false;
  TimePoint next_join_request_;
  ComplaintLog complaints_{Clock::System()};
  NodeSecurity security_;
  LiveTasks tasks_;
  ConnectionCounts connection_counts_;
  ConnectionServices connection_services_;
  LoopWithConnections loop_;
  ListenerSet listeners_;
  std::map<std::string, PortOffer> offers_;  // by listener name
  bool serving_ = false;
};

}  // namespace gneiss::server
