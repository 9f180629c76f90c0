// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/quorum/quorum_controller.h"

#include <future>
#include <random>
#include <utility>

#include "protocol/base/mutex.h"
#include "server/base/loops/await_callback.h"
#include "server/cluster/quorum/controller_core.h"
#include "server/cluster/quorum/controller_registrar.h"
#include "server/cluster/raft/raft_service.h"

namespace gneiss::server {

class QuorumController::Impl {
 public:
  Impl(const BrokerConfig& config, RaftService& raft, const Options& options)
      : raft_(raft),
        core_({.config = config,
               .voter = raft.voter(),
               .clock = Clock::System(),
               .prober = ProbeByTcp,
               .defer = [&raft](RaftService::Task task) { raft.Post(std::move(task)); },
               .publish = [this](const MetadataImagePtr& after) { Publish(after); },
               .seed = std::random_device()()}),
        registrar_(config.node_id, options.advertised_listeners, options.to_controllers, raft,
                   [this](const protocol::ControllerRegistrationRequest& request) {
                     raft_.Post([this, request] { core_.Handle({}, request, [](const auto&) {}); });
                   }) {}

  Status Start() {
    GNEISS_RETURN_IF_ERROR(raft_.Start(core_));
    // The image of the replayed log is published by a task.
    std::promise<void> published;
    const std::future<void> done = published.get_future();
    raft_.Post([promise = std::move(published)]() mutable { promise.set_value(); });
    done.wait();
    registrar_.Start();
    return {};
  }

  void Stop() {
    registrar_.Stop();
    raft_.Stop();
  }

  MetadataImagePtr image() const EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return image_;
  }
  void Subscribe(Subscriber subscriber) { subscribers_.push_back(std::move(subscriber)); }
  ControllerStats stats() const { return core_.stats(); }

  template <class Response, class Request>
  asio::awaitable<Response> Serve(ControllerRequest who, Request request) {
    auto start = [this, who = std::move(who), request = std::move(request)](auto done) mutable {
      raft_.Post([this, who = std::move(who), request = std::move(request),
                  done = std::move(done)]() mutable {
        core_.Handle(who, std::move(request), std::move(done));
      });
    };
    return AwaitCallback<Response>(std::move(start));
  }

  template <class Response, class Request>
  asio::awaitable<Response> PassToRaft(Request request) {
    auto start = [this, request = std::move(request)](auto done) mutable {
      raft_.Handle(std::move(request), std::move(done));
    };
    return AwaitCallback<Response>(std::move(start));
  }

 private:
  void Publish(const MetadataImagePtr& after) EXCLUDES(mutex_) {
    const MetadataImagePtr before = image();
    {
      const MutexLock lock(mutex_);
      image_ = after;
    }
    for (const Subscriber& subscriber : subscribers_) subscriber(*before, *after);
    registrar_.OnImage(*after);
  }

  RaftService& raft_;
  std::vector<Subscriber> subscribers_;  // complete before Start
  mutable Mutex mutex_;
  MetadataImagePtr image_ GUARDED_BY(mutex_) = std::make_shared<const MetadataImage>();
  ControllerCore core_;
  ControllerRegistrar registrar_;
};

QuorumController::QuorumController(const BrokerConfig& config, RaftService& raft, Options options)
    : impl_(std::make_unique<Impl>(config, raft, options)) {}

QuorumController::~QuorumController() { Stop(); }

Status QuorumController::Start() { return impl_->Start(); }
void QuorumController::Stop() { impl_->Stop(); }
MetadataImagePtr QuorumController::image() const { return impl_->image(); }
void QuorumController::Subscribe(Subscriber subscriber) { impl_->Subscribe(std::move(subscriber)); }
bool QuorumController::is_active() const { return stats().is_active; }
ControllerStats QuorumController::stats() const { return impl_->stats(); }

asio::awaitable<protocol::BrokerHeartbeatResponse> QuorumController::BrokerHeartbeat(
    ControllerRequest who, protocol::BrokerHeartbeatRequest request,
    std::weak_ptr<const void> connection) {
  return impl_->Serve<protocol::BrokerHeartbeatResponse>(
      std::move(who), ReceivedHeartbeat{std::move(request), std::move(connection)});
}

asio::awaitable<protocol::CreateTopicsResponse> QuorumController::CreateTopics(
    ControllerRequest who, protocol::CreateTopicsRequest request) {
  return impl_->Serve<protocol::CreateTopicsResponse>(std::move(who), std::move(request));
}

asio::awaitable<protocol::DeleteTopicsResponse> QuorumController::DeleteTopics(
    ControllerRequest who, protocol::DeleteTopicsRequest request) {
  return impl_->Serve<protocol::DeleteTopicsResponse>(std::move(who), std::move(request));
}

asio::awaitable<protocol::CreatePartitionsResponse> QuorumController::CreatePartitions(
    ControllerRequest who, protocol::CreatePartitionsRequest request) {
  return impl_->Serve<protocol::CreatePartitionsResponse>(std::move(who), std::move(request));
}

asio::awaitable<protocol::IncrementalAlterConfigsResponse>
QuorumController::IncrementalAlterConfigs(ControllerRequest who,
                                          protocol::IncrementalAlterConfigsRequest request) {
  return impl_->Serve<protocol::IncrementalAlterConfigsResponse>(std::move(who),
                                                                 std::move(request));
}

asio::awaitable<protocol::AlterConfigsResponse> QuorumController::AlterConfigs(
    ControllerRequest who, protocol::AlterConfigsRequest request) {
  return impl_->Serve<protocol::AlterConfigsResponse>(std::move(who), std::move(request));
}

asio::awaitable<protocol::AlterClientQuotasResponse> QuorumController::AlterClientQuotas(
    ControllerRequest who, protocol::AlterClientQuotasRequest request) {
  return impl_->Serve<protocol::AlterClientQuotasResponse>(std::move(who), std::move(request));
}

asio::awaitable<protocol::AlterUserScramCredentialsResponse>
QuorumController::AlterUserScramCredentials(ControllerRequest who,
                                            protocol::AlterUserScramCredentialsRequest request) {
  return impl_->Serve<protocol::AlterUserScramCredentialsResponse>(std::move(who),
                                                                   std::move(request));
}

asio::awaitable<protocol::CreateDelegationTokenResponse> QuorumController::CreateDelegationToken(
    ControllerRequest who, protocol::CreateDelegationTokenRequest request) {
  return impl_->Serve<protocol::CreateDelegationTokenResponse>(std::move(who), std::move(request));
}

asio::awaitable<protocol::RenewDelegationTokenResponse> QuorumController::RenewDelegationToken(
    ControllerRequest who, protocol::RenewDelegationTokenRequest request) {
  return impl_->Serve<protocol::RenewDelegationTokenResponse>(std::move(who), std::move(request));
}

asio::awaitable<protocol::ExpireDelegationTokenResponse> QuorumController::ExpireDelegationToken(
    ControllerRequest who, protocol::ExpireDelegationTokenRequest request) {
  return impl_->Serve<protocol::ExpireDelegationTokenResponse>(std::move(who), std::move(request));
}

asio::awaitable<protocol::CreateAclsResponse> QuorumController::CreateAcls(
    ControllerRequest who, protocol::CreateAclsRequest request) {
  return impl_->Serve<protocol::CreateAclsResponse>(std::move(who), std::move(request));
}

asio::awaitable<protocol::DeleteAclsResponse> QuorumController::DeleteAcls(
    ControllerRequest who, protocol::DeleteAclsRequest request) {
  return impl_->Serve<protocol::DeleteAclsResponse>(std::move(who), std::move(request));
}

asio::awaitable<protocol::ElectLeadersResponse> QuorumController::ElectLeaders(
    ControllerRequest who, protocol::ElectLeadersRequest request) {
  return impl_->Serve<protocol::ElectLeadersResponse>(std::move(who), std::move(request));
}

asio::awaitable<protocol::AlterPartitionReassignmentsResponse>
QuorumController::AlterPartitionReassignments(
    ControllerRequest who, protocol::AlterPartitionReassignmentsRequest request) {
  return impl_->Serve<protocol::AlterPartitionReassignmentsResponse>(std::move(who),
                                                                     std::move(request));
}

asio::awaitable<protocol::ListPartitionReassignmentsResponse>
QuorumController::ListPartitionReassignments(ControllerRequest who,
                                             protocol::ListPartitionReassignmentsRequest request) {
  return impl_->Serve<protocol::ListPartitionReassignmentsResponse>(std::move(who),
                                                                    std::move(request));
}

asio::awaitable<protocol::UpdateFeaturesResponse> QuorumController::UpdateFeatures(
    ControllerRequest who, protocol::UpdateFeaturesRequest request) {
  return impl_->Serve<protocol::UpdateFeaturesResponse>(std::move(who), std::move(request));
}

asio::awaitable<protocol::UnregisterBrokerResponse> QuorumController::UnregisterBroker(
    ControllerRequest who, protocol::UnregisterBrokerRequest request) {
  return impl_->Serve<protocol::UnregisterBrokerResponse>(std::move(who), std::move(request));
}

asio::awaitable<std::optional<protocol::UnregisterControllerResponse>>
QuorumController::UnregisterController(ControllerRequest who,
                                       protocol::UnregisterControllerRequest request) {
  return impl_->Serve<std::optional<protocol::UnregisterControllerResponse>>(std::move(who),
                                                                             std::move(request));
}

asio::awaitable<protocol::AssignReplicasToDirsResponse> QuorumController::AssignReplicasToDirs(
    ControllerRequest who, protocol::AssignReplicasToDirsRequest request) {
  return impl_->Serve<protocol::AssignReplicasToDirsResponse>(std::move(who), std::move(request));
}

asio::awaitable<protocol::AllocateProducerIdsResponse> QuorumController::AllocateProducerIds(
    ControllerRequest who, protocol::AllocateProducerIdsRequest request) {
  return impl_->Serve<protocol::AllocateProducerIdsResponse>(std::move(who), std::move(request));
}

asio::awaitable<protocol::ControllerRegistrationResponse> QuorumController::ControllerRegistration(
    ControllerRequest who, protocol::ControllerRegistrationRequest request) {
  return impl_->Serve<protocol::ControllerRegistrationResponse>(std::move(who), std::move(request));
}

asio::awaitable<protocol::BrokerRegistrationResponse> QuorumController::BrokerRegistration(
    ControllerRequest who, protocol::BrokerRegistrationRequest request) {
  return impl_->Serve<protocol::BrokerRegistrationResponse>(std::move(who), std::move(request));
}

asio::awaitable<protocol::AlterPartitionResponse> QuorumController::AlterPartition(
    ControllerRequest who, protocol::AlterPartitionRequest request) {
  return impl_->Serve<protocol::AlterPartitionResponse>(std::move(who), std::move(request));
}

asio::awaitable<protocol::ReportLogEndsResponse> QuorumController::ReportLogEnds(
    ControllerRequest who, protocol::ReportLogEndsRequest request) {
  return impl_->Serve<protocol::ReportLogEndsResponse>(std::move(who), std::move(request));
}

asio::awaitable<protocol::DescribeQuorumResponse> QuorumController::DescribeQuorum(
    ControllerRequest, protocol::DescribeQuorumRequest request) {
  return impl_->PassToRaft<protocol::DescribeQuorumResponse>(std::move(request));
}

asio::awaitable<std::optional<protocol::AddRaftVoterResponse>> QuorumController::AddRaftVoter(
    ControllerRequest, protocol::AddRaftVoterRequest request) {
  return impl_->PassToRaft<std::optional<protocol::AddRaftVoterResponse>>(std::move(request));
}

asio::awaitable<std::optional<protocol::RemoveRaftVoterResponse>> QuorumController::RemoveRaftVoter(
    ControllerRequest, protocol::RemoveRaftVoterRequest request) {
  return impl_->PassToRaft<std::optional<protocol::RemoveRaftVoterResponse>>(std::move(request));
}

asio::awaitable<Result<std::int64_t>> QuorumController::AllocateProducerIds() {
  co_return Fail(Errc::kInvalidArgument, "a controller has no producers");
}

}  // namespace gneiss::server
