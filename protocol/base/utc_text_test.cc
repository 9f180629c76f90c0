// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/utc_text.h"

#include <gtest/gtest.h>

namespace gneiss {
namespace {

TEST(UtcTextTest, TheYears1970To9999AreDatesAndTheRestNumbers) {
  EXPECT_EQ(UtcText(7), "1970-01-01T00:00:00.007Z");
  EXPECT_EQ(UtcText(1999, TimePrecision::kSeconds), "1970-01-01T00:00:01Z");
  EXPECT_EQ(UtcText(253'402'300'799'999), "9999-12-31T23:59:59.999Z");
  EXPECT_EQ(UtcText(253'402'300'800'000), "253402300800000");
  EXPECT_EQ(UtcText(-1), "-1");
}

TEST(UtcTextTest, ADateTimeIsReadBackAndMustExist) {
  EXPECT_EQ(UtcDateTime(-62'135'596'800), "0001-01-01T00:00:00");
  EXPECT_EQ(ParseUtcDateTime("0001-01-01T00:00:00"), -62'135'596'800);
  EXPECT_EQ(ParseUtcDateTime("1970-1-2T0:0:1.999Z"), 86'401);
  for (const char* text : {"", "2026-02-29T00:00:00", "2026-01-01T24:00:00", "2026-01-01T00:60:00",
                           "2026-01-01 00:00:00", "2026-01-01"}) {
    EXPECT_EQ(ParseUtcDateTime(text), std::nullopt) << text;
  }
}

}  // namespace
}  // namespace gneiss
