// SPDX-License-Identifier: Apache-2.0
#include <optional>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/messages/create_acls.h"
#include "server/base/loops/block_on.h"
#include "server/broker/broker_impl.h"
#include "server/cluster/controller/controller.h"
#include "server/testing/http_calls.h"
#include "server/testing/in_process_broker.h"

namespace gneiss::server {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

class RestServerTest : public ::testing::Test {
 protected:
  void Start(ConfigMap properties = {}) {
    properties["schema.registry.listeners"] = "http://127.0.0.1:0";
    node_.emplace(testing::InProcessOptions{.properties = std::move(properties)});
  }
  // The body, or just the code of an error.
  std::string Send(const std::string& line, const std::string& body = "",
                   const HttpHeaders& headers = {}) {
    const HttpResponse response = testing::CallHttp(
        static_cast<BrokerImpl&>(node_->broker()).registry_urls(), line, body, headers);
    if (response.status < 400) return response.body;
    const std::string prefix = "{'error_code':";
    EXPECT_THAT(response.body, StartsWith(prefix + std::to_string(response.status)));
    return response.body.substr(prefix.size(), response.body.find(',') - prefix.size());
  }
  static std::string Avro(const std::string& type) { return R"({'schema':'\')" + type + R"(\''})"; }
  std::string Register(const std::string& subject, const std::string& type) {
    return Send("POST /subjects/" + subject + "/versions", Avro(type));
  }
  void AddAcl(const std::string& topic, AclOperation operation, AclPermission permission) {
    protocol::CreateAclsRequest request;
    request.creations.push_back({.resource_type = std::to_underlying(AclResourceType::kTopic),
                                 .resource_name = topic,
                                 .principal = "User:ANONYMOUS",
                                 .host = "*",
                                 .operation = std::to_underlying(operation),
                                 .permission_type = std::to_underlying(permission)});
    const auto response =
        BlockOn(node_->broker().controller().Submit<protocol::CreateAclsResponse>({}, request));
    ASSERT_EQ(response.results.at(0).error_code, 0);
  }

  std::optional<testing::InProcessBroker> node_;
};

TEST_F(RestServerTest, ASchemaKeepsItsIdAcrossSubjectsAndRestarts) {
  Start();
  EXPECT_THAT(Register("a", "int"), StartsWith("{'id':1,"));
  EXPECT_THAT(Register("a", "long"), StartsWith("{'id':2,"));
  node_->Restart();
  EXPECT_THAT(Register("b", "int"), StartsWith("{'id':1,"));
  EXPECT_EQ(Send("GET /schemas/ids/1/subjects"), "['a','b']");
  EXPECT_EQ(Send("GET /schemas/ids/1/schema"), "'int'");
  EXPECT_EQ(Send("GET /subjects/a/versions/LATEST/schema"), "'long'");
  EXPECT_THAT(Send("POST /subjects/a", Avro("long")), HasSubstr("'version':2"));
}

TEST_F(RestServerTest, ErrorsHaveConfluentsCodesAndChangeNothing) {
  Start();
  Register("a", "int");
  const std::string table[][3] = {
      {"404", "GET /typo"},
      {"405", "PUT /subjects"},
      {"400", "GET /subjects?limit=x"},
      {"400", "GET /subjects/%zz/versions"},
      {"40401", "GET /subjects/none/versions"},
      {"40402", "GET /subjects/a/versions/2"},
      {"40403", "GET /schemas/ids/9"},
      {"40403", "POST /subjects/a", Avro("long")},
      {"40405", "DELETE /subjects/a?permanent=true"},
      {"40408", "GET /config/a"},
      {"42202", "GET /subjects/a/versions/0"},
      {"42202", "DELETE /subjects/a/versions/2147483648"},
      {"422", "POST /subjects/a/versions"},
      {"400", "POST /subjects/a/versions", "{"},
      {"400", "POST /subjects/a/versions", "[]"},
      {"42201", "POST /subjects/a/versions", Avro("typo")},
      {"40901", "POST /subjects/a/versions", Avro("string")},
      {"42203", "PUT /config", "{'compatibility':'typo'}"},
      {"42204", "PUT /mode", "{'mode':1}"},
      {"42205", "PUT /mode", "{'mode':'IMPORT'}"},
  };
  for (const auto& [code, line, body] : table) EXPECT_EQ(Send(line, body), code) << line << body;
  EXPECT_EQ(Send("GET /subjects/a/versions"), "[1]");
}

TEST_F(RestServerTest, HeadersAreChecked) {
  Start();
  EXPECT_EQ(Send("GET /subjects", "", {{"Accept", "text/html, */*;q=0.1"}}), "[]");
  EXPECT_EQ(Send("GET /subjects", "", {{"Accept", "application/json;q=0"}}), "406");
  EXPECT_EQ(Send("PUT /config", "{}", {{"Content-Type", "text/plain"}}), "415");
  EXPECT_EQ(Send("GET /subjects", "", {{"Host", "registry:8081"}}), "[]");
  EXPECT_EQ(Send("GET /schemas/ids/1", "", {{"Host", "other.example"}}), "403");
  EXPECT_EQ(Send("GET /subjects", "", {{"Origin", "http://localhost"}}), "403");
}

TEST_F(RestServerTest, ListsArePagedAndOmitWhatIsSoftDeleted) {
  Start();
  for (const char* subject : {"a", "b", "c"}) Register(subject, "int");
  EXPECT_EQ(Send("GET /subjects?offset=1&limit=1"), "['b']");
  EXPECT_EQ(Send("GET /subjects?offset=3"), "[]");
  EXPECT_EQ(Send("DELETE /subjects/b"), "[1]");
  EXPECT_EQ(Send("GET /subjects/?limit=-1"), "['a','c']");
  EXPECT_EQ(Send("GET /subjects?deletedOnly=true"), "['b']");
  EXPECT_EQ(Send("GET /subjects/b/versions?deletedAsNegative=true"), "[-1]");
}

TEST_F(RestServerTest, AContextInThePathQualifiesTheSubject) {
  Start();
  Register("a", "int");
  EXPECT_THAT(Send("POST /contexts/c/subjects/a/versions", Avro("string")), StartsWith("{'id':1,"));
  EXPECT_EQ(Send("GET /contexts/.c/subjects"), "[':.c:a']");
  EXPECT_EQ(Send("GET /contexts/:.c:/schemas/ids/1/schema"), "'string'");
  EXPECT_EQ(Send("GET /schemas/ids/1/schema"), "'int'");
  EXPECT_EQ(Send("DELETE /contexts/c"), "42211");
}

TEST_F(RestServerTest, ConfigAndModeOfASubjectGovernItsWrites) {
  Start();
  Register("a", "int");
  const std::string test = "POST /compatibility/subjects/a/versions/latest";
  EXPECT_EQ(Send(test, Avro("string")), "{'is_compatible':false}");
  Send("PUT /config/a", "{'compatibility':'NONE'}");
  EXPECT_EQ(Send(test, Avro("string")), "{'is_compatible':true}");
  Send("PUT /mode/a", "{'mode':'READONLY'}");
  EXPECT_EQ(Register("a", "string"), "42205");
  Send("DELETE /mode/a");
  EXPECT_THAT(Register("a", "string"), StartsWith("{'id':2,"));
}

TEST_F(RestServerTest, ADeniedSubjectIsNotReachableByListIdAliasOrReference) {
  Start({{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
         {"super.users", "User:admin"},
         {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,REGISTRY:PLAINTEXT"}});
  EXPECT_EQ(Register("wages-value", "int"), "40301");
  AddAcl("*", AclOperation::kAll, AclPermission::kAllow);
  EXPECT_THAT(Register("wages-value", "int"), StartsWith("{'id':1,"));
  Register("open-value", "long");
  Send("PUT /config/other", "{'alias':'wages-value'}");
  AddAcl("wages", AclOperation::kAll, AclPermission::kDeny);
  EXPECT_EQ(Send("GET /subjects"), "['open-value']");
  EXPECT_EQ(Send("GET /schemas/ids/1"), "40301");
  EXPECT_EQ(Send("GET /subjects/other/versions/1"), "40301");
  EXPECT_EQ(Send("POST /subjects/new/versions",
                 "{'schema':'[]','references':[{'name':'w','subject':'wages-value','version':1}]}"),
            "40301");
  EXPECT_EQ(Send("PUT /config", "{'compatibility':'NONE'}"), "40301");
  EXPECT_EQ(Send("PUT /mode/new", "{'mode':'IMPORT'}"), "40301");
}

}  // namespace
}  // namespace gneiss::server
