// SPDX-License-Identifier: Apache-2.0
#include "server/controller_server/join_listener.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>
#include <boost/asio/post.hpp>

#include "server/broker/cluster_node.h"
#include "server/broker/part_options.h"
#include "server/cluster/raft/quorum_probe.h"
#include "server/cluster/raft/raft_library.h"
#include "server/config/open_listeners.h"
#include "server/controller_server/join_apis.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kJoinRequestBytesMax = 1 << 20;
constexpr int kJoinConnectionsMax = 64;

ConnectionQuotas JoinQuotasOf(const BrokerConfig& config) {
  ConnectionQuotas quotas = QuotasOf(config);
  quotas.total = std::min(quotas.total, kJoinConnectionsMax);
  return quotas;
}

void ReleaseJoinPort(ListenerSet* listeners, const asio::ip::tcp::endpoint& wanted) {
  const asio::ip::tcp::endpoint every_interface(asio::ip::tcp::v6(), wanted.port());
  for (const std::shared_ptr<Listener>& listener : listeners->open()) {
    const bool conflicts =
        wanted.address().is_unspecified()
            ? listener->port() == wanted.port()
            : listener->ListensOn(wanted) || listener->ListensOn(every_interface);
    if (!conflicts) continue;
    listeners->Remove(listener);
    LOG(WARNING) << "another process needs the controller port: no node can join this broker until "
                    "the port is free again listener="
                 << listener->Uri();
  }
}

bool ReopenJoinPorts(ListenerSet* listeners, const BrokerConfig* config) {
  const auto bound = listeners->Bind(config->controller->listeners, config->static_values);
  if (bound) listeners->Become(config->controller->listeners, config->static_values);
  return bound.has_value();
}

}  // namespace

Result<std::unique_ptr<JoinListener>> JoinListener::Start(BrokerConfig config, BrokerImpl& broker,
                                                          std::function<void()> on_join) {
  GNEISS_RETURN_IF_ERROR(CheckOpenListeners(config, UpstreamCredentials::kNone));
  std::unique_ptr<JoinListener> self(
      new JoinListener(std::move(config), broker, std::move(on_join)));
  const std::vector<ListenerConfig>& wanted = self->config_.controller->listeners;
  for (const ListenerConfig& one : wanted) self->offers_.try_emplace(one.name, one.port);
  GNEISS_ASSIGN_OR_RETURN(const auto bound,
                          self->listeners_.Bind(wanted, self->config_.static_values));
  if (!OpenControllerListeners(self->config_).empty() &&
      std::ranges::any_of(bound, &Listener::IsOpenToAnyone) &&
      std::ranges::none_of(broker.listeners(), &Listener::IsOpenToAnyone)) {
    return Fail(Errc::kInvalidArgument,
                "the controller listener would be the only one that admits other machines without "
                "authentication; secure it, or start once with --found");
  }
  self->listeners_.Become(wanted, self->config_.static_values);
  GNEISS_RETURN_IF_ERROR(self->listeners_.Listen());
  self->serving_ = true;
  self->loop_.connections.StartSweeping(self->loop_.loop.context(), self->connection_services_);
  self->loop_.loop.Start();
  self->listeners_.Start();
  for (auto& [name, offer] : self->offers_) {
    offer.Start(std::bind_front(&ReleaseJoinPort, &self->listeners_),
                std::bind_front(&ReopenJoinPorts, &self->listeners_, &self->config_));
  }
  return self;
}

JoinListener::JoinListener(BrokerConfig config, BrokerImpl& broker, std::function<void()> on_join)
    : config_(std::move(config)),
      broker_(broker),
      on_join_(std::move(on_join)),
      security_(config_, [this] { return broker_.metadata().image(); }),
      connection_counts_(JoinQuotasOf(config_)),
      connection_services_{
          .server = *this,
          .clock = Clock::System(),
          .apis = JoinApis(),
          .request_memory = std::make_shared<MemoryBudget>(kJoinRequestBytesMax),
          .response_copy_memory = std::make_shared<MemoryBudget>(kJoinRequestBytesMax),
          .complaints = complaints_,
          .tasks = tasks_,
          .limits = {.request_bytes_max = kJoinRequestBytesMax},
          .scram_accounts = security_.Accounts(),
          .failed_login_delay = config_.failed_login_delay},
      loop_("controller-loop", JoinApis()),
      listeners_({.loops = {&loop_},
                  .counts = connection_counts_,
                  .services = connection_services_,
                  .options = std::bind_front(&NodeSecurity::OptionsOf, &security_),
                  .binds_only_at_first = true}) {}

JoinListener::~JoinListener() {
  offers_.clear();
  if (serving_) {
    listeners_.Close();
    asio::post(loop_.loop.context(), [this] { loop_.connections.CloseAll(); });
    if (!tasks_.WaitForNone(limits::kStopTimeout))
      LOG(ERROR) << "requests to the controller listener did not end in time";
  }
  loop_.loop.Stop();
}

void JoinListener::NoteJoinRequest() {
  if (clock().Now() < next_join_request_) return;
  next_join_request_ = clock().Now() + std::chrono::seconds(1);
  has_join_request_ = true;
  on_join_();
}

Status JoinListener::CheckCanStartQuorum() const {
  GNEISS_ASSIGN_OR_RETURN(PeerOptions options, ClusterNode::ToControllers(config_));
  options.timeout = config_.controller->request_timeout;
  const HostPort& address = config_.quorum->servers.front();
  const Result<QuorumProbe> probe = ProbeQuorum(address, options);
  if (probe && probe->node_id == config_.node_id && probe->cluster_id == cluster_id())
    return LoadRaftLibrary();
  return Fail(Errc::kInvalidArgument,
              "it cannot use its own controller listener at " +
                  HostAndPort(address.host, address.port) + ": " +
                  (probe ? "another node responds there" : probe.error().detail));
}

}  // namespace gneiss::server
