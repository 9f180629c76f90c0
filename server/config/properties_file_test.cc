// SPDX-License-Identifier: Apache-2.0
#include "server/config/properties_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <string>
#include <string_view>

#include "engine/testing/temp_dir.h"

namespace gneiss::server {
namespace {

using namespace std::string_view_literals;
using ::testing::HasSubstr;

ConfigMap Parsed(std::string_view text) {
  const Result<ConfigMap> settings = ParseProperties(text);
  return settings ? *settings : ConfigMap{{"refused", settings.error().detail}};
}

std::string Refusal(std::string_view text) {
  const Result<ConfigMap> settings = ParseProperties(text);
  return settings ? "accepted" : settings.error().detail;
}

TEST(PropertiesFileTest, JavasPropertiesSyntaxIsRead) {
  EXPECT_EQ(Parsed("# comment\n! another\n\na=1\nb : 2\n  c   3\nd=\ne=x\\\n   y\nf=a\\=b\\u0041\\t"
                   "\r\ng\\:h=i\na=4\n"),
            (ConfigMap{{"a", "4"},
                       {"b", "2"},
                       {"c", "3"},
                       {"d", ""},
                       {"e", "xy"},
                       {"f", "a=bA\t"},
                       {"g:h", "i"}}));
}

TEST(PropertiesFileTest, LinesEndInAnyOfTheThreeWays) {
  const ConfigMap expected{{"a", "12"}, {"b", "3"}};
  for (const char* text : {"#c\na=1\\\n 2\nb=3", "#c\r\na=1\\\r\n 2\r\nb=3\r\n",
                           "#c\ra=1\\\r 2\rb=3\r", "#c\ra=1\\\n 2\r\n\r\nb=3"}) {
    EXPECT_EQ(Parsed(text), expected) << text;
  }
}

// Java joins before it looks for comments, but only where there is something to join.
TEST(PropertiesFileTest, ABackslashJoinsWhateverFollows) {
  EXPECT_EQ(Parsed("a=1\\\n#2\nb=3"), (ConfigMap{{"a", "1#2"}, {"b", "3"}}));
  EXPECT_EQ(Parsed("\\\n#2\nb=3"), (ConfigMap{{"b", "3"}}));
  EXPECT_EQ(Parsed("a=1\\\n\nb=3"), (ConfigMap{{"a", "1"}, {"b", "3"}}));
  EXPECT_EQ(Parsed("a=1\\\\\nb=3\\"), (ConfigMap{{"a", "1\\"}, {"b", "3"}}));
}

TEST(PropertiesFileTest, TextComesOutAsUtf8WhateverWroteIt) {
  const ConfigMap expected{{"broker.rack", "Zürich"}};
  EXPECT_EQ(Parsed("broker.rack=Zürich"), expected);
  EXPECT_EQ(Parsed("\xef\xbb\xbf"
                   "broker.rack=Zürich"),
            expected);
  EXPECT_EQ(Parsed("broker.rack=Z\\u00fcrich"), expected);
  EXPECT_EQ(Parsed("a=\\ud83d\\ude00 \\ud83d \\ude00"), (ConfigMap{{"a", "\U0001f600 ? ?"}}));
}

TEST(PropertiesFileTest, OnlyCommentsMayHaveAnotherEncoding) {
  EXPECT_EQ(Parsed("# f\xfcr\na=Zürich"), (ConfigMap{{"a", "Zürich"}}));
  EXPECT_EQ(Refusal("# f\xfcr\r\na=Zürich\r\nb=M\xfcnchen\r\nc=d"), "b in line 3 is not UTF-8");
}

TEST(PropertiesFileTest, AByteOrderMarkIsNoPartOfTheFirstName) {
  EXPECT_EQ(Parsed("\xef\xbb\xbfnode.id=7"), (ConfigMap{{"node.id", "7"}}));
}

// Every setting would be lost, and the broker would serve on its defaults.
TEST(PropertiesFileTest, Utf16IsRefusedWithItsName) {
  EXPECT_THAT(Refusal("\xff\xfen\0=\0"sv), HasSubstr("UTF-16"));
  EXPECT_THAT(Refusal("\xfe\xff\0n\0="sv), HasSubstr("UTF-16"));
  EXPECT_THAT(Refusal("n\0=\0007\0"sv), HasSubstr("UTF-16"));
}

TEST(PropertiesFileTest, ABackslashBeforeUNeedsItsFourDigits) {
  for (const char* path : {"C:\\users\\me", "\\u12", "\\u00g0", "\\u"}) {
    const std::string refusal = Refusal("broker.rack=" + std::string(path));
    EXPECT_THAT(refusal, HasSubstr("broker.rack")) << path;
    EXPECT_THAT(refusal, HasSubstr("hexadecimal")) << path;
  }
  EXPECT_EQ(Parsed("a=C:\\\\users"), (ConfigMap{{"a", "C:\\users"}}));
}

TEST(PropertiesFileTest, AnErrorNamesTheFile) {
  const engine::testing::TempDir dir;
  const Result<ConfigMap> missing = ReadPropertiesFile(dir / "none");
  ASSERT_FALSE(missing.has_value());
  EXPECT_THAT(missing.error().detail, HasSubstr((dir / "none").string()));
  EXPECT_FALSE(ReadPropertiesFile(dir / ".").has_value());
  std::ofstream(dir / "bad") << "a=\\u";
  EXPECT_THAT(ReadPropertiesFile(dir / "bad").error().detail, HasSubstr((dir / "bad").string()));
  std::ofstream(dir / "good") << "a=1\r\n";
  EXPECT_EQ(*ReadPropertiesFile(dir / "good"), (ConfigMap{{"a", "1"}}));
}

}  // namespace
}  // namespace gneiss::server
