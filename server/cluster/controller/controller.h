// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <boost/asio/awaitable.hpp>

#include "protocol/base/result.h"
#include "protocol/messages/add_raft_voter.h"
#include "protocol/messages/alter_client_quotas.h"
#include "protocol/messages/alter_configs.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/alter_user_scram_credentials.h"
#include "protocol/messages/create_acls.h"
#include "protocol/messages/create_delegation_token.h"
#include "protocol/messages/create_partitions.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_acls.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/describe_quorum.h"
#include "protocol/messages/elect_leaders.h"
#include "protocol/messages/expire_delegation_token.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/list_partition_reassignments.h"
#include "protocol/messages/remove_raft_voter.h"
#include "protocol/messages/renew_delegation_token.h"
#include "protocol/messages/unregister_broker.h"
#include "protocol/messages/unregister_controller.h"
#include "protocol/messages/update_features.h"
#include "server/base/principal.h"

namespace gneiss::server {

class MutationQuota;

// For whom a request is made.
struct AskingClient {
  Principal principal;
  std::string client_id;
  std::string host;  // its address as text
};

// In whichever version both sides know.
inline constexpr std::int16_t kAnyVersion = -1;

// How a request came: decides which error codes and fields the answer may use.
struct ControllerRequest {
  std::int16_t version = kAnyVersion;
  MutationQuota* quota = nullptr;        // what partitions are charged to; null: to nobody
  std::optional<AskingClient> client{};  // none: the broker itself asks
};

// Whose what is made belongs to.
inline Principal PrincipalOf(const ControllerRequest& who) {
  return who.client ? who.client->principal : Principal();
}

// Controller takes the requests that change metadata. Standalone the LocalController serves them;
// in a cluster they go to the active KRaft controller in an Envelope. Requests and answers are
// therefore the wire's own. Standalone, an answer comes only when the records are fsynced and every
// subscriber has seen the new image.
// Threads: any loop; each call resumes its caller on the caller's executor.
class Controller {
 public:
  virtual ~Controller() = default;

  virtual boost::asio::awaitable<protocol::CreateTopicsResponse> CreateTopics(
      ControllerRequest who, protocol::CreateTopicsRequest request) = 0;
  virtual boost::asio::awaitable<protocol::DeleteTopicsResponse> DeleteTopics(
      ControllerRequest who, protocol::DeleteTopicsRequest request) = 0;
  virtual boost::asio::awaitable<protocol::CreatePartitionsResponse> CreatePartitions(
      ControllerRequest who, protocol::CreatePartitionsRequest request) = 0;
  virtual boost::asio::awaitable<protocol::IncrementalAlterConfigsResponse> IncrementalAlterConfigs(
      ControllerRequest who, protocol::IncrementalAlterConfigsRequest request) = 0;
  virtual boost::asio::awaitable<protocol::AlterConfigsResponse> AlterConfigs(
      ControllerRequest who, protocol::AlterConfigsRequest request) = 0;
  virtual boost::asio::awaitable<protocol::AlterClientQuotasResponse> AlterClientQuotas(
      ControllerRequest who, protocol::AlterClientQuotasRequest request) = 0;
  virtual boost::asio::awaitable<protocol::AlterUserScramCredentialsResponse>
  AlterUserScramCredentials(ControllerRequest who,
                            protocol::AlterUserScramCredentialsRequest request) = 0;
  virtual boost::asio::awaitable<protocol::CreateDelegationTokenResponse> CreateDelegationToken(
      ControllerRequest who, protocol::CreateDelegationTokenRequest request) = 0;
  virtual boost::asio::awaitable<protocol::RenewDelegationTokenResponse> RenewDelegationToken(
      ControllerRequest who, protocol::RenewDelegationTokenRequest request) = 0;
  virtual boost::asio::awaitable<protocol::ExpireDelegationTokenResponse> ExpireDelegationToken(
      ControllerRequest who, protocol::ExpireDelegationTokenRequest request) = 0;
  virtual boost::asio::awaitable<protocol::CreateAclsResponse> CreateAcls(
      ControllerRequest who, protocol::CreateAclsRequest request) = 0;
  virtual boost::asio::awaitable<protocol::DeleteAclsResponse> DeleteAcls(
      ControllerRequest who, protocol::DeleteAclsRequest request) = 0;
  virtual boost::asio::awaitable<protocol::ElectLeadersResponse> ElectLeaders(
      ControllerRequest who, protocol::ElectLeadersRequest request) = 0;
  virtual boost::asio::awaitable<protocol::AlterPartitionReassignmentsResponse>
  AlterPartitionReassignments(ControllerRequest who,
                              protocol::AlterPartitionReassignmentsRequest request) = 0;
  virtual boost::asio::awaitable<protocol::ListPartitionReassignmentsResponse>
  ListPartitionReassignments(ControllerRequest who,
                             protocol::ListPartitionReassignmentsRequest request) = 0;
  virtual boost::asio::awaitable<protocol::DescribeQuorumResponse> DescribeQuorum(
      ControllerRequest who, protocol::DescribeQuorumRequest request) = 0;
  virtual boost::asio::awaitable<protocol::UpdateFeaturesResponse> UpdateFeatures(
      ControllerRequest who, protocol::UpdateFeaturesRequest request) = 0;
  virtual boost::asio::awaitable<protocol::UnregisterBrokerResponse> UnregisterBroker(
      ControllerRequest who, protocol::UnregisterBrokerRequest request) = 0;

  // About the quorum itself. None: it is this node alone, which says so in its own words.
  virtual boost::asio::awaitable<std::optional<protocol::AddRaftVoterResponse>> AddRaftVoter(
      ControllerRequest /*who*/, protocol::AddRaftVoterRequest /*request*/) {
    co_return std::nullopt;
  }
  virtual boost::asio::awaitable<std::optional<protocol::RemoveRaftVoterResponse>> RemoveRaftVoter(
      ControllerRequest /*who*/, protocol::RemoveRaftVoterRequest /*request*/) {
    co_return std::nullopt;
  }
  virtual boost::asio::awaitable<std::optional<protocol::UnregisterControllerResponse>>
  UnregisterController(ControllerRequest /*who*/,
                       protocol::UnregisterControllerRequest /*request*/) {
    co_return std::nullopt;
  }

  // Reserves a block of producer ids; the first of it (see kProducerIdBlockLength).
  virtual boost::asio::awaitable<Result<std::int64_t>> AllocateProducerIds() = 0;

  // In which versions the controller takes an API that is passed on to it, as far as is known;
  // clients are told no others. None: all that the handler serves.
  struct ServedVersions {
    std::int16_t min = 0;
    std::int16_t max = 0;
  };
  virtual std::optional<ServedVersions> VersionsOf(std::int16_t /*api_key*/) const { return {}; }
};

inline constexpr std::int32_t kProducerIdBlockLength = 1000;

}  // namespace gneiss::server
