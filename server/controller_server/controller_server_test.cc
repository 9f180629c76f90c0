// SPDX-License-Identifier: Apache-2.0
#include "server/controller_server/controller_server.h"

#include <iterator>

#include "protocol/messages/api_versions.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/gneiss/raft_exchange.h"
#include "server/controller_server/testing/node_test.h"
#include "server/net/client/peer_security.h"
#include "server/testing/certificates.h"
#include "server/testing/process_calls.h"

namespace gneiss::server {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

class ControllerServerTest : public NodeTest {
 protected:
  static bool HasLoadedRaft(const testing::Process& process) {
    std::ifstream maps("/proc/" + std::to_string(process.pid()) + "/maps");
    return std::string(std::istreambuf_iterator<char>(maps), {}).contains("libgneiss_raft");
  }
  // Of node 1: the last line of its log.
  std::string RefusalOf(std::vector<std::string> flags = {}) {
    testing::Process& node = Start(1, std::move(flags));
    if (!node.ReadLine().empty()) return "started";
    const std::string log = node.Errors();
    EXPECT_EQ(Stop(1), 1);
    return log.substr(log.rfind('\n', log.size() - 2) + 1);
  }
  int Health(int id) { return testing::RunToTheEnd({"health", Config(id)}).exit_code; }
};

TEST_F(ControllerServerTest, AStandaloneBrokerLoadsNoGoAndItsDataNeedsFound) {
  testing::Process& broker = Start(1, {"--set=controller.quorum.voters=1@" + Address(1)});
  ASSERT_THAT(broker.ReadLine(), StartsWith("ready "));
  EXPECT_FALSE(HasLoadedRaft(broker));
  EXPECT_EQ(Stop(1), 0);
  EXPECT_THAT(RefusalOf(), AllOf(HasSubstr("standalone broker"), HasSubstr("--found")));
  EXPECT_FALSE(std::filesystem::exists(Data(1) / "quorum"));
}

TEST_F(ControllerServerTest, TwoNodesSayWhomTheyWaitForAndThreeAreACluster) {
  Start(1);
  Start(2);
  ASSERT_TRUE(AwaitReadyz(
      1, AllOf(StartsWith("not ready"), HasSubstr(Address(3)), Not(HasSubstr(Address(2))))));
  EXPECT_EQ(Page(1, "/healthz"), "ok\n");
  EXPECT_EQ(Health(1), 1);
  EXPECT_TRUE(HasLoadedRaft(nodes_.at(1)));
  EXPECT_EQ(Stop(2), 128 + SIGTERM);

  Start(2);
  Start(3);
  for (const int id : {1, 2, 3}) ASSERT_TRUE(AwaitReadyz(id));
  testing::RawClient client(testing::PortIn(nodes_.at(2).ReadLine()));
  client.Send(NewTopic("orders", 3, 3), 7);
  EXPECT_EQ(FirstError(client.Receive<protocol::CreateTopicsResponse>(7)), ErrorCode::kNone);
  EXPECT_EQ(Health(1), 0);
  EXPECT_THAT(Page(1, "/metrics"),
              AllOf(HasSubstr("gneiss_raft_voters 3"), HasSubstr("gneiss_broker_fenced 0")));

  for (auto& [id, node] : nodes_) node.Signal(SIGTERM);
  for (auto& [id, node] : nodes_) {
    EXPECT_EQ(node.Wait(), 0) << node.Errors();
    EXPECT_TRUE(std::filesystem::exists(Data(id) / ".clean-stop"));
  }
  EXPECT_THAT(RefusalOf({"--cluster_id=other"}), HasSubstr("the given cluster id is other"));
  EXPECT_THAT(RefusalOf({"--set=node.id=2"}), HasSubstr("belongs to node 1"));
  EXPECT_THAT(RefusalOf({"--set=controller.quorum.voters="}), HasSubstr("belongs to a controller"));
}

TEST_F(ControllerServerTest, BootstrapServersAloneMakeAQuorumWithWhatTheFormatChose) {
  settings_["process.roles"] = "controller";
  settings_.erase("controller.quorum.voters");
  settings_["controller.quorum.bootstrap.servers"] =
      Address(1) + "," + Address(2) + "," + Address(3);
  EXPECT_THAT(RefusalOf({"--set=gneiss.bootstrap.features=group.version=9"}),
              HasSubstr("from 0 to 1"));
  for (const int id : {1, 2, 3}) {
    std::filesystem::create_directory(Data(id));
    std::ofstream(Data(id) / "BOOTSTRAP")
        << "cluster.id=chosen\ngneiss.bootstrap.features=metadata.version=21\n";
    ASSERT_THAT(Start(id).ReadLine(), StartsWith("ready listeners=CONTROLLER://" + Address(id)));
  }
  ASSERT_TRUE(AwaitReadyz(1));
  EXPECT_EQ(Health(1), 0);
  const auto peer = PeerConnection::Open({"127.0.0.1", Port(1)}, {}).value();
  ASSERT_EQ(peer->versions().finalized_features.size(), 2u);
  EXPECT_EQ(peer->versions().finalized_features[0].name, "kraft.version");
  EXPECT_EQ(peer->versions().finalized_features[1].max_version_level, 21);
  protocol::DescribeClusterRequest request;
  request.endpoint_type = 2;
  const auto cluster = peer->Call<protocol::DescribeClusterResponse>(request).value();
  EXPECT_EQ(cluster.cluster_id, "chosen");
  EXPECT_EQ(cluster.brokers.size(), 3u);
  EXPECT_THAT(Page(1, "/metrics"), HasSubstr("gneiss_requests_total{api=\"DescribeCluster\"}"));
  EXPECT_EQ(Stop(1), 0);
  EXPECT_THAT(RefusalOf({"--cluster_id=other"}), AllOf(HasSubstr("chosen"), HasSubstr("other")));
}

TEST_F(ControllerServerTest, AQuorumFormsOverSaslSslWithAclsAndTakesBackAWipedNode) {
  const testing::MadeCertificate certificate = testing::MakeCertificate("node", "");
  std::ofstream(dir_ / "node.pem") << certificate.Both();
  std::ofstream(dir_ / "ca.pem") << certificate.certificate;
  const auto login = [](const std::string& user) {
    return "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"" + user +
           "\" password=\"secret\";";
  };
  constexpr const char* kJaas = "listener.name.controller.scram-sha-256.sasl.jaas.config";
  settings_.merge(
      ConfigMap{{"listener.security.protocol.map", "CONTROLLER:SASL_SSL,PLAINTEXT:PLAINTEXT"},
                {"ssl.keystore.type", "PEM"},
                {"ssl.keystore.location", (dir_ / "node.pem").string()},
                {"ssl.truststore.type", "PEM"},
                {"ssl.truststore.location", (dir_ / "ca.pem").string()},
                {"ssl.endpoint.identification.algorithm", ""},
                {"sasl.enabled.mechanisms", "SCRAM-SHA-256"},
                {"sasl.mechanism.controller.protocol", "SCRAM-SHA-256"},
                {kJaas, login("node")},
                {"authorizer.class.name", kAuthorizer},
                {"allow.everyone.if.no.acl.found", "true"},
                {"super.users", "User:node"}});
  EXPECT_THAT(RefusalOf(), HasSubstr("--add_scram"));
  const std::vector<std::string> users{"--add_scram=SCRAM-SHA-256=[name=node,password=secret]",
                                       "--add_scram=SCRAM-SHA-256=[name=alice,password=secret]"};
  const auto connect_as = [&](const std::string& user) {
    ConfigMap own = settings_;
    own[kJaas] = login(user);
    const auto secure = ReadPeerSecurity(
        {"CONTROLLER", SecurityProtocol::kSaslSsl, "sasl.mechanism.controller.protocol"},
        [own] { return own; });
    return PeerConnection::Open({"127.0.0.1", Port(1)}, {.secure = secure.value()});
  };
  const auto exchanges = [](const auto& peer) {
    return peer->template Call<protocol::RaftExchangeResponse>(protocol::RaftExchangeRequest())
        .has_value();
  };
  const auto describe_as = [&](const std::string& user) {
    const auto peer = connect_as(user).value();
    const auto response =
        peer->Call<protocol::DescribeClusterResponse>(protocol::DescribeClusterRequest());
    return response ? FirstError(*response) : ErrorCode::kNetworkException;
  };
  constexpr ErrorCode kAuthorized = ErrorCode::kMismatchedEndpointType;

  Start(1, users);
  ASSERT_TRUE(AwaitReadyz(1, StartsWith("not ready")));
  const auto provisional = connect_as("node").value();
  EXPECT_TRUE(exchanges(provisional));
  EXPECT_EQ(describe_as("node"), ErrorCode::kNetworkException) << "the login is provisional";
  EXPECT_FALSE(exchanges(connect_as("alice").value())) << "the ACLs are not known yet";
  Start(2, users);
  Start(3, users);
  for (const int id : {1, 2, 3}) ASSERT_TRUE(AwaitReadyz(id));
  EXPECT_FALSE(exchanges(provisional));
  EXPECT_EQ(describe_as("alice"), kAuthorized);
  testing::RawClient client(testing::PortIn(nodes_.at(2).ReadLine()));
  client.Send(ClusterAcl("ANONYMOUS", AclOperation::kAll), 3);
  EXPECT_EQ(FirstError(client.Receive<protocol::CreateAclsResponse>(3)), ErrorCode::kNone);

  EXPECT_EQ(Stop(1), 0);
  std::filesystem::remove_all(Data(1));
  Start(1, users);
  ASSERT_TRUE(AwaitReadyz(1));
  EXPECT_EQ(describe_as("alice"), ErrorCode::kClusterAuthorizationFailed);

  for (const int id : {1, 2, 3}) EXPECT_EQ(Stop(id), 0);
  Start(1, {users.front(), "--add_scram=SCRAM-SHA-256=[name=revoked,password=secret]"});
  ASSERT_TRUE(AwaitReadyz(1, StartsWith("not ready")));
  EXPECT_EQ(describe_as("node"), kAuthorized);
  EXPECT_EQ(describe_as("alice"), ErrorCode::kNetworkException) << "the ACLs may be outdated";
  EXPECT_FALSE(connect_as("revoked"));
}

}  // namespace

}  // namespace gneiss::server
