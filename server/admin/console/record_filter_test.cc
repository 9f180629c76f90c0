// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "server/admin/console/record_filter.h"

namespace gneiss::server::console {
namespace {

bool OrderMatches(std::string_view where) {
  return FieldFilter::Parse(where).value().Matches({R"({"id":7})"}, {R"({
    "id": 9007199254740993, "total": 19.90, "debt": -0.05, "long": "12", "zip": "01067",
    "paid": true, "note": null, "day": "2026-01-31", "a.b": 1, "key": "inner",
    "to": {"city": "Z\u00fcrich West"}, "items": [{"sku": "a"}, {"sku": "b"}], "tags": ["x"]})"});
}

TEST(FieldFilterTest, FieldsAreComparedExactly) {
  for (const char* where : {"id=9007199254740993",
                            "id>9007199254740992",
                            "total == 19.9",
                            "total=1.99e1",
                            "total<100",
                            "debt>-0.1",
                            "debt<0",
                            "long>9",
                            "zip=01067",
                            "paid=true",
                            "note=null",
                            "note",
                            "day>=2026-01-01",
                            "'a.b'=1",
                            "key.id=7",
                            "value.key=inner",
                            "$.to.city=\"Zürich West\"",
                            ".to.city~WEST",
                            "items.sku=b",
                            "items[0].sku=a",
                            "items[*].sku=b",
                            "tags=x",
                            "total!=x",
                            "paid=false and note or total<=19.9 && tags"}) {
    EXPECT_TRUE(OrderMatches(where)) << where;
  }
  for (const char* where :
       {"id=9007199254740992", "total>19.9", "total!=19.900", "zip=1067", "paid='true'", "absent",
        "absent!=1", "to.city>5", "items[1].sku=a", "items[2]", "paid=true AND key.id=8"}) {
    EXPECT_FALSE(OrderMatches(where)) << where;
  }
}

TEST(FieldFilterTest, ASlipIsAnErrorAndNotAnEmptyResult) {
  for (const char* where :
       {"=1", "a=", "a=New York", "a='x", "a..b", "a[x]", "a=1 and", "a<>1", "a=>1", "(a=1)"}) {
    EXPECT_FALSE(FieldFilter::Parse(where)) << where;
  }
}

TEST(TextSearchTest, FindsWhatJsonHasEscaped) {
  const std::string_view json =
      R"({"a":"Z\u00FCrich \ud83d\ude00 a\/b \u003c \"q\"","b":"{\"c\":\"K\\u00f6ln\"}"})";
  for (const char* text : {"Zürich", "ZÜRICH", "😀", "a/b <", "\"q\"", "Köln", "\\u00fc"}) {
    EXPECT_TRUE(SearchFor(text)(json)) << text;
  }
  for (const char* broken : {R"("\)", R"("\u00f)", R"("\ud83d")", R"("\\u00fc")", "\xfc"}) {
    EXPECT_FALSE(SearchFor("ü")(broken)) << broken;
  }
  EXPECT_TRUE(SearchFor("ü")("\xff ü"));
}

}  // namespace

}  // namespace gneiss::server::console
