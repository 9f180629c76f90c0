// SPDX-License-Identifier: Apache-2.0
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "server/admin/console/record_scan.h"
#include "server/broker/broker_impl.h"
#include "server/testing/group_calls.h"
#include "server/testing/http_calls.h"
#include "server/testing/in_process_broker.h"
#include "server/testing/topic_calls.h"

namespace gneiss::server {
namespace {

using ::testing::HasSubstr;

class ConsoleTest : public ::testing::Test {
 protected:
  ConsoleTest() { testing::CreateTopic(client_, "t", 2); }

  HttpResponse Send(const std::string& line, const std::string& body = "",
                    const HttpHeaders& headers = {}) {
    return testing::CallHttp(static_cast<BrokerImpl&>(node_.broker()).http_address(), line, body,
                             headers);
  }
  // A scan of records returns a partial page at its deadline, so a slower request is repeated.
  std::string Get(const std::string& path) {
    for (int attempt = 1;; ++attempt) {
      const TimePoint deadline = Clock::System().Now() + console::kScanTimeMax;
      std::string body = Send("GET " + path).body;
      if (Clock::System().Now() < deadline || attempt == 10) return body;
    }
  }
  // The member `name` of each element of the array `list`, with spaces between.
  std::string Column(const std::string& path, const char* list, const char* name) {
    std::string body = Get(path);
    std::ranges::replace(body, '\'', '"');
    const boost::json::value json = boost::json::parse(body);
    std::string column;
    for (const auto& row : json.at(list).as_array()) {
      column += (column.empty() ? "" : " ") + boost::json::serialize(row.at(name));
    }
    std::erase(column, '"');
    return column;
  }
  std::string Offsets(const std::string& query) {
    return Column("/topics/t/records?partition=0&" + query, "records", "offset");
  }
  // Offsets 0 to 3 of partition 0, a millisecond apart.
  void Fill() {
    int offset = 0;
    for (const std::string fields : {"'key':'a','value':'Red'", "'key':'b','value':'green'",
                                     "'key':'a','value':'blue'", "'key':'b','value':null"}) {
      const std::string body =
          "{'partition':0,'timestamp':" + TimeOf(offset++) + "," + fields + "}";
      ASSERT_LT(Send("POST /topics/t/records", body).status, 300);
    }
  }
  std::string TimeOf(int offset) const { return std::to_string(start_ + offset); }
  void CommitAt(std::int64_t offset) {
    testing::FindGroup(client_);
    testing::WaitForGroups(client_, {"g"});
    ASSERT_EQ(testing::Commit(client_, "g", "t", 0, offset), 0);
  }
  // The committed offset afterwards.
  std::int64_t Reset(const std::string& body, int status = 200) {
    const HttpResponse response = Send("POST /groups/g/offsets", body);
    EXPECT_EQ(response.status, status) << body << response.body;
    return testing::Committed(client_, "g", "t", 0);
  }

  const TimestampMs start_ = Clock::System().WallMs();
  testing::InProcessBroker node_{
      {.properties = {{"console.allow", "create-topic,produce,reset-offsets"},
                      {"offsets.topic.num.partitions", "1"}},
       .http_address = "127.0.0.1:0"}};
  testing::RawClient client_ = node_.Connect();
};

TEST_F(ConsoleTest, EachRouteHasItsOriginPolicy) {
  const auto statuses = [this](const HttpHeaders& headers) {
    std::string all;
    for (const char* line :
         {"GET /readyz", "GET /metrics", "GET /", "GET /session", "POST /snapshot"}) {
      all += std::to_string(Send(line, "", headers).status) + " ";
    }
    return all;
  };
  EXPECT_EQ(statuses({{"Host", "app.localhost"}}), "200 200 200 200 400 ");
  EXPECT_EQ(statuses({{"Host", "broker.example"}}), "200 200 403 403 400 ");
  EXPECT_EQ(statuses({{"Host", "other.example"}, {"User-Agent", "Gecko"}}), "200 403 403 403 400 ");
  EXPECT_EQ(statuses({{"Origin", "http://localhost"}}), "200 200 200 200 403 ");
  EXPECT_EQ(statuses({{"Origin", "http://other.example"}}), "200 200 200 403 403 ");
}

TEST_F(ConsoleTest, TopicsAreFilteredAndPaged) {
  for (const char* name : {"Orders", "borders"}) testing::CreateTopic(client_, name);
  CommitAt(0);
  EXPECT_EQ(Column("/topics", "topics", "name"), "Orders borders t");
  EXPECT_EQ(Column("/topics?q=ORD", "topics", "name"), "Orders borders");
  EXPECT_EQ(Column("/topics?skip=1&limit=1", "topics", "name"), "borders");
  EXPECT_EQ(Column("/topics?q=__&internal=true", "topics", "name"), "__consumer_offsets");
  EXPECT_THAT(Get("/topics?skip=9"), HasSubstr("'total':3,'topics':[]"));
  EXPECT_EQ(Send("GET /topics?limit=501").status, 400);
}

TEST_F(ConsoleTest, ATopicIsCreatedOnceWithItsConfigs) {
  const std::string body = "{'name':'n','partitions':3,'configs':{'retention.ms':5}}";
  EXPECT_THAT(Send("POST /topics", body).body, HasSubstr("'partition_count':3"));
  EXPECT_THAT(Get("/topics/n"), HasSubstr("'retention.ms','value':'5','source':'topic'"));
  EXPECT_EQ(Send("POST /topics", body).status, 409);
}

TEST_F(ConsoleTest, AnInvalidTopicIsNotCreated) {
  for (const char* body : {"", "[]", "{}", "{'name':1}", "{'name':'a b'}", "{'name':'n','typo':1}",
                           "{'name':'n','partitions':0}", "{'name':'n','replication_factor':2}",
                           "{'name':'n','configs':[]}", "{'name':'n','configs':{'typo':1}}"}) {
    EXPECT_EQ(Send("POST /topics", body).status, 400) << body;
  }
  EXPECT_EQ(Column("/topics", "topics", "name"), "t");
}

TEST_F(ConsoleTest, RecordsAreReadFromAnyPositionInBothDirections) {
  Fill();
  EXPECT_EQ(Offsets("limit=2"), "0 1");
  EXPECT_THAT(Get("/topics/t/records?partition=0&limit=2"), HasSubstr("'cursor':'0:2'"));
  EXPECT_EQ(Offsets("cursor=0:2"), "2 3");
  EXPECT_EQ(Offsets("direction=backward&limit=3"), "3 2 1");
  EXPECT_EQ(Offsets("direction=backward&offset=2"), "1 0");
  EXPECT_EQ(Offsets("timestamp=" + TimeOf(1)), "1 2 3");
  EXPECT_EQ(Offsets("timestamp=" + TimeOf(9)), "");
  EXPECT_EQ(Offsets("offset=99"), "");
  EXPECT_EQ(Offsets("key=a"), "0 2");
  EXPECT_EQ(Offsets("contains=RE"), "0 1");
}

TEST_F(ConsoleTest, AnInvalidQueryIsAnErrorAndNotAnEmptyPage) {
  for (const std::string query :
       {"typo=1", "limit=0", "offset=-1", "offset=1&timestamp=1", "direction=up", "cursor=0:1,x",
        "cursor=0:-1", "partition=x", "format=xml"}) {
    EXPECT_EQ(Send("GET /topics/t/records?" + query).status, 400) << query;
  }
  for (const std::string path :
       {"/topics/t/records?partition=2", "/topics/t/records?cursor=-1:0", "/topics/none",
        "/topics/none/records", "/groups/none", "/subjects"}) {
    EXPECT_EQ(Send("GET " + path).status, 404) << path;
  }
}

TEST_F(ConsoleTest, BinaryFieldsAreHexAndLongOnesTruncated) {
  Send("POST /topics/t/records", "{'key':{'format':'hex','data':'00ff'},'value':'abcdef'}");
  const std::string page = Get("/topics/t/records?max_field_bytes=3");
  EXPECT_THAT(page, HasSubstr("'format':'hex','data':'00ff','size':2,'truncated':false"));
  EXPECT_THAT(page, HasSubstr("'format':'text','data':'abc','size':6,'truncated':true"));
}

TEST_F(ConsoleTest, AnInvalidRecordIsNotProduced) {
  for (const char* body :
       {"{}", "{'value':1}", "{'value':'v','partition':2}", "{'value':'v','headers':[{'key':'k'}]}",
        "{'value':{'format':'hex','data':'0'}}", "{'value':{'format':'json','data':'{'}}"}) {
    EXPECT_EQ(Send("POST /topics/t/records", body).status, 400) << body;
  }
  EXPECT_EQ(Column("/topics/t", "partitions", "high_watermark"), "0 0");
}

TEST_F(ConsoleTest, AnEmptyGroupShowsItsLagAndWhy) {
  Fill();
  CommitAt(1);
  EXPECT_THAT(Get("/groups"), HasSubstr("'lag':3,"));
  EXPECT_THAT(Get("/groups/g"), HasSubstr("'reason':'no_members'"));
}

TEST_F(ConsoleTest, AResetStaysWithinTheLog) {
  Fill();
  CommitAt(1);
  EXPECT_EQ(Reset("{'to':'latest','dry_run':true}"), 1);
  EXPECT_EQ(Reset("{'to':'offset','offset':99}"), 4);
  EXPECT_EQ(Reset("{'to':'timestamp','timestamp':" + TimeOf(2) + "}"), 2);
  EXPECT_EQ(Reset("{'to':'timestamp','timestamp':" + TimeOf(9) + "}"), 4);
  EXPECT_EQ(Reset("{'to':'earliest','topic':'t','partitions':[1]}"), 4);
  EXPECT_EQ(Reset("{'to':'earliest'}"), 0);
}

TEST_F(ConsoleTest, ARefusedResetChangesNothing) {
  Fill();
  CommitAt(1);
  for (const char* body :
       {"{}", "{'to':'offset'}", "{'to':'latest','dry_run':null}",
        "{'to':'latest','partitions':[0]}", "{'to':'latest','topic':'t','partitions':[0,2]}"}) {
    EXPECT_EQ(Reset(body, 400), 1);
  }
  testing::MakeStableGroup(client_, "g");
  EXPECT_EQ(Reset("{'to':'latest'}", 409), 1);
}

}  // namespace
}  // namespace gneiss::server
