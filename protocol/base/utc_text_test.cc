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

}  // namespace
}  // namespace gneiss
