// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "protocol/messages/allocate_producer_ids.h"
#include "protocol/messages/alter_partition.h"
#include "protocol/messages/assign_replicas_to_dirs.h"
#include "protocol/messages/broker_heartbeat.h"
#include "protocol/messages/broker_registration.h"
#include "protocol/messages/controller_registration.h"
#include "protocol/messages/gneiss/report_log_ends.h"
#include "server/cluster/controller/controller.h"
#include "server/cluster/quorum/controller_stats.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_source.h"
#include "server/net/client/peer_connection.h"

namespace gneiss::server {

class RaftService;

// QuorumController is the controller of one voter: it replays the metadata log, and serves requests
// while this voter leads the quorum. Otherwise the response is NOT_CONTROLLER. Callers authorize.
// Threads: any, except Subscribe, Start and Stop. Subscribers run on Raft's thread: they must not
// block.
class QuorumController final : public MetadataSource, public Controller {
 public:
  struct Options {
    std::vector<ListenerConfig>
        advertised_listeners{};  // of this controller, with real hosts and ports
    PeerOptions to_controllers{};
  };

  // `config` and `raft`, which is open but not started, outlive it.
  QuorumController(const BrokerConfig& config, RaftService& raft, Options options);
  ~QuorumController() override;

  // Start and stop `raft` too. After Stop, every request has its response.
  Status Start();
  void Stop();

  // Of the committed records. Empty, at offset -1, until the first have been replayed.
  MetadataImagePtr image() const override;
  void Subscribe(Subscriber subscriber) override;
  bool is_active() const;
  ControllerStats stats() const;

  // `connection` expires when the connection that carried the request is closed.
  boost::asio::awaitable<protocol::BrokerHeartbeatResponse> BrokerHeartbeat(
      ControllerRequest who, protocol::BrokerHeartbeatRequest request,
      std::weak_ptr<const void> connection);
  boost::asio::awaitable<protocol::BrokerRegistrationResponse> BrokerRegistration(
      ControllerRequest who, protocol::BrokerRegistrationRequest request);
  boost::asio::awaitable<protocol::AlterPartitionResponse> AlterPartition(
      ControllerRequest who, protocol::AlterPartitionRequest request);
  boost::asio::awaitable<protocol::AssignReplicasToDirsResponse> AssignReplicasToDirs(
      ControllerRequest who, protocol::AssignReplicasToDirsRequest request);
  boost::asio::awaitable<protocol::AllocateProducerIdsResponse> AllocateProducerIds(
      ControllerRequest who, protocol::AllocateProducerIdsRequest request);
  boost::asio::awaitable<protocol::ControllerRegistrationResponse> ControllerRegistration(
      ControllerRequest who, protocol::ControllerRegistrationRequest request);
  boost::asio::awaitable<protocol::ReportLogEndsResponse> ReportLogEnds(
      ControllerRequest who, protocol::ReportLogEndsRequest request);

  boost::asio::awaitable<protocol::CreateTopicsResponse> CreateTopics(
      ControllerRequest who, protocol::CreateTopicsRequest request) override;
  boost::asio::awaitable<protocol::DeleteTopicsResponse> DeleteTopics(
      ControllerRequest who, protocol::DeleteTopicsRequest request) override;
  boost::asio::awaitable<protocol::CreatePartitionsResponse> CreatePartitions(
      ControllerRequest who, protocol::CreatePartitionsRequest request) override;
  boost::asio::awaitable<protocol::IncrementalAlterConfigsResponse> IncrementalAlterConfigs(
      ControllerRequest who, protocol::IncrementalAlterConfigsRequest request) override;
  boost::asio::awaitable<protocol::AlterConfigsResponse> AlterConfigs(
      ControllerRequest who, protocol::AlterConfigsRequest request) override;
  boost::asio::awaitable<protocol::AlterClientQuotasResponse> AlterClientQuotas(
      ControllerRequest who, protocol::AlterClientQuotasRequest request) override;
  boost::asio::awaitable<protocol::AlterUserScramCredentialsResponse> AlterUserScramCredentials(
      ControllerRequest who, protocol::AlterUserScramCredentialsRequest request) override;
  boost::asio::awaitable<protocol::CreateDelegationTokenResponse> CreateDelegationToken(
      ControllerRequest who, protocol::CreateDelegationTokenRequest request) override;
  boost::asio::awaitable<protocol::RenewDelegationTokenResponse> RenewDelegationToken(
      ControllerRequest who, protocol::RenewDelegationTokenRequest request) override;
  boost::asio::awaitable<protocol::ExpireDelegationTokenResponse> ExpireDelegationToken(
      ControllerRequest who, protocol::ExpireDelegationTokenRequest request) override;
  boost::asio::awaitable<protocol::CreateAclsResponse> CreateAcls(
      ControllerRequest who, protocol::CreateAclsRequest request) override;
  boost::asio::awaitable<protocol::DeleteAclsResponse> DeleteAcls(
      ControllerRequest who, protocol::DeleteAclsRequest request) override;
  boost::asio::awaitable<protocol::ElectLeadersResponse> ElectLeaders(
      ControllerRequest who, protocol::ElectLeadersRequest request) override;
  boost::asio::awaitable<protocol::AlterPartitionReassignmentsResponse> AlterPartitionReassignments(
      ControllerRequest who, protocol::AlterPartitionReassignmentsRequest request) override;
  boost::asio::awaitable<protocol::ListPartitionReassignmentsResponse> ListPartitionReassignments(
      ControllerRequest who, protocol::ListPartitionReassignmentsRequest request) override;
  boost::asio::awaitable<protocol::DescribeQuorumResponse> DescribeQuorum(
      ControllerRequest who, protocol::DescribeQuorumRequest request) override;
  boost::asio::awaitable<protocol::UpdateFeaturesResponse> UpdateFeatures(
      ControllerRequest who, protocol::UpdateFeaturesRequest request) override;
  boost::asio::awaitable<protocol::UnregisterBrokerResponse> UnregisterBroker(
      ControllerRequest who, protocol::UnregisterBrokerRequest request) override;
  boost::asio::awaitable<std::optional<protocol::AddRaftVoterResponse>> AddRaftVoter(
      ControllerRequest who, protocol::AddRaftVoterRequest request) override;
  boost::asio::awaitable<std::optional<protocol::RemoveRaftVoterResponse>> RemoveRaftVoter(
      ControllerRequest who, protocol::RemoveRaftVoterRequest request) override;
  boost::asio::awaitable<std::optional<protocol::UnregisterControllerResponse>>
  UnregisterController(ControllerRequest who,
                       protocol::UnregisterControllerRequest request) override;
  // Fails: producer ids are allocated to brokers.
  boost::asio::awaitable<Result<std::int64_t>> AllocateProducerIds() override;

 private:
  class Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace gneiss::server
