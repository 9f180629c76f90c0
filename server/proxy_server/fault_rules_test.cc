// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/fault_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <utility>

namespace gneiss::server::proxy {
namespace {

RequestHead ProduceBy(std::optional<std::string_view> client_id) {
  return {*FindRelayedApi(0), 9, 100, client_id};
}

// A letter for each request: the first of its action, or a dot.
std::string Injected(std::string_view json, int requests,
                     const RequestHead& head = ProduceBy("app")) {
  FaultRules rules;
  EXPECT_TRUE(rules.Load(json, FaultRules::Update::kReplace)) << json;
  std::string letters;
  for (int i = 0; i < requests; ++i) {
    const auto fault = rules.Match(head);
    letters += fault ? fault->name()[0] : '.';
  }
  return letters;
}

TEST(FaultRulesTest, TheFirstRuleThatFiresWins) {
  EXPECT_EQ(Injected(R"([{"action":"close","skip":1,"count":2},
                         {"action":"error","api":"produce","error":19,"count":2}])",
                     6),
            "ecce..");
}

TEST(FaultRulesTest, ApiAndTheWholeClientIdHaveToMatch) {
  constexpr char kRule[] = R"({"action":"close","client_id":"a.p"})";
  EXPECT_EQ(Injected(kRule, 2), "cc");
  EXPECT_EQ(Injected(kRule, 1, ProduceBy("app-2")), ".");
  EXPECT_EQ(Injected(kRule, 1, ProduceBy(std::nullopt)), ".");
  EXPECT_EQ(Injected(R"({"action":"close","api":"Fetch"})", 1), ".");
}

TEST(FaultRulesTest, ARequestWithoutAcksHasNoResponseToChange) {
  RequestHead head = ProduceBy("app");
  head.has_response = false;
  EXPECT_EQ(Injected(R"([{"action":"drop_response"}, {"action":"error","api":"Produce","error":19},
                         {"action":"close"}])",
                     1, head),
            "c");
}

TEST(FaultRulesTest, ASeedRepeatsTheChoice) {
  constexpr char kRule[] = R"({"action":"close","probability":0.25,"seed":7})";
  const std::string letters = Injected(kRule, 1000);
  EXPECT_NEAR(static_cast<double>(std::ranges::count(letters, 'c')), 250, 50);
  EXPECT_EQ(Injected(kRule, 1000), letters);
  EXPECT_NE(Injected(R"({"action":"close","probability":0.25,"seed":8})", 1000), letters);
  EXPECT_EQ(Injected(R"({"action":"close","probability":0})", 3), "...");
}

TEST(FaultRulesTest, AnInvalidRuleIsNamedAndChangesNothing) {
  const std::pair<std::string, std::string> invalid[] = {
      {"7", "object"},
      {"{}", "action"},
      {R"({"action":"delay"})", "delay_ms"},
      {R"({"action":"delay","delay_ms":600001})", "delay_ms"},
      {R"({"action":"close","topic":"a"})", "topic"},
      {R"({"action":"close","api":"Send"})", "Send"},
      {R"({"action":"close","client_id":"("})", "client_id"},
      {R"({"action":"close","count":-1})", "count"},
      {R"({"action":"close","probability":50})", "probability"},
      {R"({"action":"close","error":19})", "error"},
      {R"({"action":"error","api":"Fetch","error":"NONE"})", "NONE"},
      {R"({"action":"error","api":"Metadata","error":19})", "EndTxn"}};
  FaultRules rules;
  ASSERT_TRUE(rules.Load(R"({"action":"drop_response"})", FaultRules::Update::kAppend));
  const std::string before = rules.Json();
  for (const auto& [json, word] : invalid) {
    const Status loaded =
        rules.Load(R"([{"action":"close"},)" + json + "]", FaultRules::Update::kReplace);
    ASSERT_FALSE(loaded) << json;
    EXPECT_THAT(loaded.error().detail, ::testing::ContainsRegex("^rule 2: .*" + word));
  }
  EXPECT_EQ(rules.Json(), before);
}

}  // namespace
}  // namespace gneiss::server::proxy
