// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "protocol/records/batch_builder.h"
#include "protocol/records/event_headers.h"

namespace gneiss::records {
namespace {

template <class Parse>
auto ParseHeaders(Parse parse, const std::vector<HeaderView>& headers) {
  BatchBuilder builder;
  builder.Add(NewRecord{.headers = headers});
  const std::string batch = builder.Build().value();
  auto iterator = RecordIterator::Open(RecordBatchView::Parse(AsBytes(batch)).value()).value();
  return parse(iterator.Next().value().value().headers);
}

TEST(EventHeadersTest, AnExpectationIsOneOffsetOrMinusOne) {
  constexpr std::string_view kName = kExpectedOffsetHeader;
  EXPECT_EQ(ParseHeaders(ExpectedOffsetOf, {{"other", "x"}}).value(), std::nullopt);
  EXPECT_EQ(ParseHeaders(ExpectedOffsetOf, {{kName, "41"}}).value(), Offset(41));
  EXPECT_EQ(ParseHeaders(ExpectedOffsetOf, {{kName, "-1"}}).value(), kNoOffset);
  EXPECT_FALSE(ParseHeaders(ExpectedOffsetOf, {{kName, "1"}, {kName, "1"}}));
  EXPECT_FALSE(ParseHeaders(ExpectedOffsetOf, {{kName, std::nullopt}}));
  for (const char* text : {"", "-2", "-0", "+1", " 1", "1 ", "1.0", "0x1", "9223372036854775808"})
    EXPECT_FALSE(ParseHeaders(ExpectedOffsetOf, {{kName, text}})) << text;
}

TEST(EventHeadersTest, ATimeHasThirteenDigits) {
  EXPECT_EQ(ParseHeaders(DeliverAtOf, {{kDeliverAtHeader, "1798675200000"}}).value(),
            1'798'675'200'000);
  for (const char* text : {"", "1798675200", "1798675200000000", "-798675200000", "1798675200.00"})
    EXPECT_FALSE(ParseHeaders(DeliverAtOf, {{kDeliverAtHeader, text}})) << text;
}

TEST(EventHeadersTest, ANameThatDiffersInCaseBlanksOrSeparatorsIsMisspelt) {
  for (const char* name :
       {"gneiss.expected_offset", "Gneiss-Expected-Offset", "gneiss.expectedOffset",
        " gneiss.expected.offset", "gneissexpectedoffset", "gneiss.expected.offset\xc2\xa0"})
    EXPECT_EQ(MisspeltHeader(name), kExpectedOffsetHeader) << name;
  EXPECT_EQ(MisspeltHeader("GNEISS_DELIVER_KEY"), kDeliverKeyHeader);
  for (const char* name : {"", "gneiss.deliver.key", "gneiss.expected", "gneiss.expected.offset2"})
    EXPECT_EQ(MisspeltHeader(name), std::nullopt) << name;
  EXPECT_TRUE(LooksLikeOwnHeader("Gneiss_expected"));
  for (const char* name : {"", "gneiss", "gneissic.rock"})
    EXPECT_FALSE(LooksLikeOwnHeader(name)) << name;
}

}  // namespace
}  // namespace gneiss::records
