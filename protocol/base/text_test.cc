// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gneiss {
namespace {

TEST(TextTest, TrimRemovesControlCharactersAndKeepsUtf8) {
  EXPECT_EQ(Trim("\f a \xc3\xa4\x01\n"), "a \xc3\xa4");
  EXPECT_EQ(Trim(" \t"), "");
}

TEST(TextTest, TrimWhitespaceKeepsOtherControlCharacters) {
  EXPECT_EQ(TrimWhitespace(" \t\fa\x01\r\n"), "\fa\x01");
  EXPECT_EQ(TrimWhitespace(" \t"), "");
}

TEST(TextTest, SplitKeepsEmptyParts) {
  EXPECT_THAT(Split(",a, b,", ','), ::testing::ElementsAre("", "a", " b", ""));
  EXPECT_THAT(Split("", ','), ::testing::ElementsAre(""));
}

TEST(TextTest, JoinKeepsEmptyItems) {
  EXPECT_EQ(Join(Split(",a,", ','), "; "), "; a; ");
  EXPECT_EQ(Join(std::vector<std::string>(), ","), "");
}

TEST(TextTest, JoinFormatsItems) {
  const std::vector<int> numbers = {65, -1};
  EXPECT_EQ(Join(numbers, ","), "65,-1");
  EXPECT_EQ(Join(Split("a,b", ','), "-", UpperCase), "A-B");
}

TEST(TextTest, CaseConversionChangesOnlyAsciiLetters) {
  EXPECT_EQ(UpperCase("`az{\xc3\xa4"), "`AZ{\xc3\xa4");
  EXPECT_EQ(LowerCase("@AZ[\xc3\x84"), "@az[\xc3\x84");
}

}  // namespace
}  // namespace gneiss
