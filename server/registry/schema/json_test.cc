// SPDX-License-Identifier: Apache-2.0
#include "server/registry/schema/json.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>

#include "server/registry/schema/limits.h"

namespace gneiss::registry {
namespace {

using ::testing::HasSubstr;

std::string Rewritten(std::string_view text, JsonSyntax syntax = {}) {
  const Result<Json> value = ParseJson(text, syntax);
  return value ? WriteJson(*value) : value.error().detail;
}

TEST(JsonTest, NumbersKeepTheirText) {
  for (const std::string number : {"0", "-0", "-7", "1.50", "-0.0", "1e3", "2.5E-7", "1e999",
                                   "123456789012345678901234567890"}) {
    EXPECT_EQ(Rewritten(number), number);
    // The parser takes another path when much text follows.
    EXPECT_EQ(Rewritten("[ " + number + std::string(64, ' ') + "]"), "[" + number + "]");
  }
  EXPECT_EQ(Json::Number("-7").AsInt64(), -7);
  EXPECT_EQ(Json::Number("7.0").AsInt64(), std::nullopt);
  EXPECT_EQ(Json::Number("-1e999").AsDouble(), -HUGE_VAL);
}

TEST(JsonTest, RepeatedKeyHasFirstPositionAndLastValue) {
  std::string others;
  for (int i = 0; i < 40; ++i) {
    others += ",\"" + std::to_string(i) + "\":{}";
    EXPECT_EQ(Rewritten(R"({"z":1)" + others + R"(,"z":2})"), R"({"z":2)" + others + "}");
  }
}

TEST(JsonTest, EscapesOnlyWhatItMust) {
  EXPECT_EQ(Rewritten(R"("a\/\u00e9\u001f\u0000\n\"\\z")"), R"("a/é\u001F\u0000\n\"\\z")");
  EXPECT_EQ(WriteJson(Json::String("\xff")), "\"\uFFFD\"");
}

TEST(JsonTest, ExtensionsAreOptIn) {
  EXPECT_THAT(Rewritten("[1,\n /**/2]"), HasSubstr("line 2, column 2"));
  EXPECT_EQ(Rewritten("[1,\n /**/2]", {.comments = true}), "[1,2]");
  EXPECT_THAT(Rewritten("{} }"), HasSubstr("invalid JSON"));
  EXPECT_EQ(Rewritten("{} }", {.trailing_text = true}), "{}");
  for (const char* text : {"", " ", "[", "\"a", "-", "[1,]"}) EXPECT_FALSE(ParseJson(text)) << text;
}

TEST(JsonTest, NestingAndValuesAreLimited) {
  const std::string deepest = std::string(kJsonDepthMax, '[') + std::string(kJsonDepthMax, ']');
  EXPECT_EQ(Rewritten(deepest), deepest);
  EXPECT_THAT(Rewritten("[" + deepest + "]"), HasSubstr("nested more than 500"));
  std::string many = "[";
  for (std::size_t i = 0; i < kJsonValuesMax; ++i) many += "0,";
  EXPECT_THAT(Rewritten(many + "0]"), HasSubstr("more than 500000 values"));
}

}  // namespace
}  // namespace gneiss::registry
