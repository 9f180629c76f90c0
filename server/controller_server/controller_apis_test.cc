// SPDX-License-Identifier: Apache-2.0
#include "server/controller_server/controller_apis.h"

#include <set>

#include "protocol/messages/api_versions.h"
#include "protocol/messages/data/default_principal_data.h"
#include "protocol/messages/describe_acls.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/describe_delegation_token.h"
#include "protocol/messages/describe_user_scram_credentials.h"
#include "server/cluster/controller/api_list.h"
#include "server/cluster/member/envelope.h"
#include "server/controller_server/cluster_action_handlers.h"
#include "server/controller_server/testing/node_test.h"
#include "server/testing/login.h"

namespace gneiss::server {

namespace controller_apis_test {

using namespace protocol;
using enum AclOperation;

// One controller. For each operation there is a user who has only that on the cluster.
class ControllerApisTest : public NodeTest {
 protected:
  static constexpr AclOperation kOperations[] = {
      kCreate, kDelete, kAlter, kDescribe, kClusterAction, kDescribeConfigs, kAlterConfigs};
  static std::string UserWith(AclOperation operation) {
    return "u" + std::to_string(static_cast<int>(operation));
  }

  void SetUp() override {
    std::string jaas =
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=admin "
        "password=x user_admin=x";
    for (const AclOperation operation : kOperations) jaas += " user_" + UserWith(operation) + "=x";
    settings_ = {
        {"process.roles", "controller"},
        {"controller.listener.names", "CONTROLLER"},
        {"controller.quorum.voters", "1@" + Address(1)},
        {"listener.security.protocol.map", "CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT"},
        {"sasl.enabled.mechanisms", "PLAIN"},
        {"sasl.mechanism.controller.protocol", "PLAIN"},
        {"listener.name.controller.plain.sasl.jaas.config", jaas + ";"},
        {"delegation.token.secret.key", "key"},
        {"authorizer.class.name", kAuthorizer},
        {"super.users", "User:admin"}};
    Start(1);
    ASSERT_TRUE(AwaitReadyz(1));
    for (const AclOperation operation : kOperations) {
      ASSERT_EQ(
          FirstError(Call<CreateAclsResponse>("admin", ClusterAcl(UserWith(operation), operation))),
          ErrorCode::kNone);
    }
  }

  template <class Response, class Request>
  Response Call(const std::string& user, const Request& request) {
    testing::RawClient client(Port(1));
    EXPECT_EQ(testing::LogInPlain(client, user, "x").error_code, 0);
    ApiVersionsRequest versions;
    versions.client_software_name = "gneiss";
    versions.client_software_version = "1";
    client.Call<ApiVersionsRequest, ApiVersionsResponse>(versions, 3);
    called_.insert(Request::kApiKey);
    return client.Call<Request, Response>(request, Request::kMaxVersion);
  }
  template <class Request>
  static EnvelopeRequest Seal(const std::string& user, const Request& request,
                              const std::string& host = "127.0.0.1") {
    return InEnvelope({.principal = {.name = user}, .client_id = "client", .host = host}, request,
                      Request::kMaxVersion)
        .value();
  }
  // The broker is a super user, which must not help its client.
  template <class Response>
  Response Forward(const EnvelopeRequest& envelope) {
    return OpenEnvelope<Response>(Call<EnvelopeResponse>("admin", envelope), Response::kMaxVersion)
        .value();
  }

  // Directly, and in an Envelope if it can be forwarded. kAll: no ACL on the cluster is enough.
  template <class Response, class Request>
  void ExpectNeeds(AclOperation needed, const Request& request) {
    const auto is_denied = [](const Response& response) {
      return ToString(FirstError(response)).contains("AUTHORIZATION_FAILED");
    };
    SCOPED_TRACE(Request::kName);
    EXPECT_FALSE(is_denied(Call<Response>("admin", request)));
    for (const AclOperation held : kOperations) {
      const bool is_implied = (needed == kDescribe && (held == kAlter || held == kDelete)) ||
                              (needed == kDescribeConfigs && held == kAlterConfigs);
      const bool lacks_it = held != needed && !is_implied;
      const std::string user = UserWith(held);
      EXPECT_EQ(is_denied(Call<Response>(user, request)), lacks_it) << user;
      const auto envelope = Call<EnvelopeResponse>("admin", Seal(user, request));
      if (FirstError(envelope) == ErrorCode::kInvalidRequest) continue;
      forwarded_.insert(Request::kApiKey);
      EXPECT_EQ(is_denied(OpenEnvelope<Response>(envelope, Request::kMaxVersion).value()), lacks_it)
          << user;
    }
  }
  template <class Request>
  static Request ForBrokerDefaults() {
    Request request;
    request.resources.emplace_back().resource_type = 4;
    return request;
  }

  void CheckClusterApis() {
    ExpectNeeds<FetchResponse>(kClusterAction, FetchRequest());
    ExpectNeeds<FetchSnapshotResponse>(kClusterAction, FetchSnapshotRequest());
    ExpectNeeds<AlterPartitionResponse>(kClusterAction, AlterPartitionRequest());
    ExpectNeeds<EnvelopeResponse>(kClusterAction, EnvelopeRequest());
    ExpectNeeds<BrokerRegistrationResponse>(kClusterAction, BrokerRegistrationRequest());
    ExpectNeeds<BrokerHeartbeatResponse>(kClusterAction, BrokerHeartbeatRequest());
    ExpectNeeds<AllocateProducerIdsResponse>(kClusterAction, AllocateProducerIdsRequest());
    ExpectNeeds<ControllerRegistrationResponse>(kClusterAction, ControllerRegistrationRequest());
    ExpectNeeds<AssignReplicasToDirsResponse>(kClusterAction, AssignReplicasToDirsRequest());
    ExpectNeeds<RaftExchangeResponse>(kClusterAction, RaftExchangeRequest());
    ExpectNeeds<ReportLogEndsResponse>(kClusterAction, ReportLogEndsRequest());
    ExpectNeeds<ElectLeadersResponse>(kAlter, ElectLeadersRequest());
    ExpectNeeds<AlterPartitionReassignmentsResponse>(kAlter, AlterPartitionReassignmentsRequest());
    ExpectNeeds<UpdateFeaturesResponse>(kAlter, UpdateFeaturesRequest());
    ExpectNeeds<DescribeClusterResponse>(kAlter, DescribeClusterRequest());
    ExpectNeeds<UnregisterBrokerResponse>(kAlter, UnregisterBrokerRequest());
    ExpectNeeds<AddRaftVoterResponse>(kAlter, AddRaftVoterRequest());
    ExpectNeeds<RemoveRaftVoterResponse>(kAlter, RemoveRaftVoterRequest());
    ExpectNeeds<UnregisterControllerResponse>(kAlter, UnregisterControllerRequest());
    ExpectNeeds<ListPartitionReassignmentsResponse>(kDescribe, ListPartitionReassignmentsRequest());
    ExpectNeeds<DescribeQuorumResponse>(kDescribe, DescribeQuorumRequest());
    ExpectNeeds<DescribeUserScramCredentialsResponse>(kDescribe,
                                                      DescribeUserScramCredentialsRequest());
  }

  void CheckTopicAndConfigApis() {
    ExpectNeeds<CreateTopicsResponse>(kCreate, NewTopic("t"));
    DeleteTopicsRequest deletion;
    deletion.topics.emplace_back().name = "t";
    ExpectNeeds<DeleteTopicsResponse>(kDelete, deletion);
    CreatePartitionsRequest partitions;
    partitions.topics.emplace_back().name = "t";
    ExpectNeeds<CreatePartitionsResponse>(kAll, partitions);
    ExpectNeeds<DescribeConfigsResponse>(kDescribeConfigs,
                                         ForBrokerDefaults<DescribeConfigsRequest>());
    ExpectNeeds<AlterConfigsResponse>(kAlterConfigs, ForBrokerDefaults<AlterConfigsRequest>());
    ExpectNeeds<IncrementalAlterConfigsResponse>(
        kAlterConfigs, ForBrokerDefaults<IncrementalAlterConfigsRequest>());
    AlterClientQuotasRequest quotas;
    quotas.entries.emplace_back();
    ExpectNeeds<AlterClientQuotasResponse>(kAlterConfigs, quotas);
  }

  void CheckCredentialApis() {
    const auto match_bob = [](auto& filter) {
      filter.resource_type_filter = filter.operation = filter.permission_type = 1;  // any
      filter.principal_filter = "User:bob";
    };
    ExpectNeeds<CreateAclsResponse>(kAlter, ClusterAcl("bob", kCreate));
    DescribeAclsRequest acls;
    match_bob(acls);
    ExpectNeeds<DescribeAclsResponse>(kDescribe, acls);
    DeleteAclsRequest deletion;
    match_bob(deletion.filters.emplace_back());
    ExpectNeeds<DeleteAclsResponse>(kAlter, deletion);
    AlterUserScramCredentialsRequest scram;
    scram.deletions.emplace_back().name = "bob";
    ExpectNeeds<AlterUserScramCredentialsResponse>(kAlter, scram);
  }

  void CheckTokenApis() {
    CreateDelegationTokenRequest creation;
    creation.owner_principal_type = "User";
    creation.owner_principal_name = "bob";
    ExpectNeeds<CreateDelegationTokenResponse>(kAll, creation);
    RenewDelegationTokenRequest renewal;
    ExpireDelegationTokenRequest expiry;
    renewal.hmac = expiry.hmac = Call<CreateDelegationTokenResponse>("admin", creation).hmac;
    const std::string other = UserWith(kAlter);
    constexpr ErrorCode kMismatch = ErrorCode::kDelegationTokenOwnerMismatch;
    EXPECT_EQ(FirstError(Call<RenewDelegationTokenResponse>(other, renewal)), kMismatch);
    EXPECT_EQ(FirstError(Call<ExpireDelegationTokenResponse>(other, expiry)), kMismatch);
    DescribeDelegationTokenRequest all;
    all.owners.reset();
    EXPECT_TRUE(Call<DescribeDelegationTokenResponse>(other, all).tokens.empty());
    EXPECT_FALSE(Call<DescribeDelegationTokenResponse>("admin", all).tokens.empty());
    EXPECT_EQ(Forward<RenewDelegationTokenResponse>(Seal("bob", renewal)).error_code, 0);
    EXPECT_EQ(Forward<ExpireDelegationTokenResponse>(Seal("bob", expiry)).error_code, 0);
  }

  std::set<std::int16_t> called_{SaslHandshakeRequest::kApiKey, SaslAuthenticateRequest::kApiKey,
                                 ApiVersionsRequest::kApiKey};
  std::set<std::int16_t> forwarded_;
};

TEST_F(ControllerApisTest, EveryApiNeedsKafkasPermission) {
  CheckClusterApis();
  CheckTopicAndConfigApis();
  CheckCredentialApis();
  CheckTokenApis();
  EXPECT_EQ(called_.size(), ControllerApis().size()) << "an API has no check here";
  EXPECT_THAT(forwarded_, ::testing::ElementsAre(19, 20, 30, 31, 33, 37, 38, 43, 44, 45, 46, 49, 51,
                                                 55, 57, 64, 67, 80, 81, 94));
}

TEST_F(ControllerApisTest, AForwardedRequestHasTheAddressAndTheLoginOfItsClient) {
  Call<CreateAclsResponse>("admin", ClusterAcl("bob", kDescribe, "127.0.0.2"));
  const auto list_from = [this](const std::string& host) {
    return FirstError(Forward<ListPartitionReassignmentsResponse>(
        Seal("bob", ListPartitionReassignmentsRequest(), host)));
  };
  EXPECT_EQ(list_from("127.0.0.2"), ErrorCode::kNone);
  EXPECT_EQ(list_from("::1"), ErrorCode::kClusterAuthorizationFailed);

  EnvelopeRequest envelope = Seal("bob", CreateDelegationTokenRequest());
  EXPECT_EQ(Forward<CreateDelegationTokenResponse>(envelope).principal_name, "bob");
  wire::Writer by_token;
  by_token.WriteInt16(0);
  ASSERT_TRUE((DefaultPrincipalData{"User", "bob", true}.Encode(by_token, 0)));
  envelope.request_principal = SharedBytes::Own(by_token.TakeString());
  EXPECT_EQ(FirstError(Forward<CreateDelegationTokenResponse>(envelope)),
            ErrorCode::kDelegationTokenRequestNotAllowed);
}

TEST_F(ControllerApisTest, RaftsResponsesFitOlderVersions) {
  testing::RawClient client(Port(1));
  testing::LogInPlain(client, "admin", "x");
  DescribeQuorumRequest quorum;
  quorum.topics.emplace_back().topic_name = "__cluster_metadata";
  quorum.topics[0].partitions.emplace_back();
  client.Send(quorum, 0);
  EXPECT_EQ(client.Receive<DescribeQuorumResponse>(0).topics.at(0).partitions.at(0).leader_id, 1);
  FetchRequest fetch;
  fetch.topics.emplace_back().topic = "__cluster_metadata";
  auto& partition = fetch.topics[0].partitions.emplace_back();
  partition.current_leader_epoch = partition.last_fetched_epoch = 0;
  client.Send(fetch, 12);
  EXPECT_EQ(
      client.Receive<FetchResponse>(12).responses.at(0).partitions.at(0).current_leader.leader_id,
      1);
}

TEST_F(ControllerApisTest, AMalformedEnvelopeGetsKafkasError) {
  EnvelopeRequest envelope = Seal("admin", NewTopic("t"));
  const std::string whole(envelope.request_data.text());
  const auto error = [&] { return FirstError(Call<EnvelopeResponse>("admin", envelope)); };
  for (std::size_t size = 0; size < whole.size(); ++size) {
    envelope.request_data = SharedBytes::Own(whole.substr(0, size));
    EXPECT_EQ(error(), ErrorCode::kUnsupportedVersion) << size;
  }
  envelope.client_host_address = SharedBytes::Own(std::string("abc"));
  EXPECT_EQ(error(), ErrorCode::kInvalidRequest);
  envelope.request_principal.reset();
  EXPECT_EQ(error(), ErrorCode::kPrincipalDeserializationFailure);
}

TEST_F(ControllerApisTest, MutationQuotasApplyToTheEnclosedPrincipal) {
  settings_["process.roles"] = "broker";
  Start(2);
  ASSERT_TRUE(AwaitReadyz(2));
  const std::string user = UserWith(kCreate);
  AlterClientQuotasRequest quota;
  quota.entries.emplace_back().entity.push_back({"user", user});
  quota.entries[0].ops.push_back({"controller_mutation_rate", 0.01, false});
  ASSERT_EQ(FirstError(Call<AlterClientQuotasResponse>("admin", quota)), ErrorCode::kNone);
  EXPECT_EQ(FirstError(Forward<CreateTopicsResponse>(Seal(user, NewTopic("a", 1, 5)))),
            ErrorCode::kNone);
  const auto throttled = Forward<CreateTopicsResponse>(Seal(user, NewTopic("b")));
  EXPECT_EQ(FirstError(throttled), ErrorCode::kThrottlingQuotaExceeded);
  EXPECT_GT(throttled.throttle_time_ms, 0);
  EXPECT_EQ(FirstError(Forward<CreateTopicsResponse>(Seal("admin", NewTopic("b")))),
            ErrorCode::kNone);
}

}  // namespace controller_apis_test

}  // namespace gneiss::server
