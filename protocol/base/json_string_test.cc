// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/json_string.h"

#include <gtest/gtest.h>

namespace gneiss {
namespace {

std::string InJson(std::string_view text, JsonEscapes escapes) {
  std::string out;
  AppendJsonString(text, out, escapes);
  return out;
}

TEST(JsonStringTest, EachSpellingOfControlCharacters) {
  constexpr std::string_view kText = "a\"\\/\n\t\b\x1f";
  EXPECT_EQ(InJson(kText, JsonEscapes::kJackson), R"("a\"\\/\n\t\b\u001F")");
  EXPECT_EQ(InJson(kText, JsonEscapes::kNumeric), R"("a\"\\/\u000a\u0009\u0008\u001f")");
  EXPECT_EQ(InJson(kText, JsonEscapes::kYaml), R"("a\"\\/\n\t\u0008\u001f")");
}

TEST(JsonStringTest, OnlyYamlEscapesBeyondAscii) {
  const std::string text = "\x7f\xc2\x85é\u2028€\ufeff\uffff";
  EXPECT_EQ(InJson(text, JsonEscapes::kJackson), '"' + text + '"');
  EXPECT_EQ(InJson(text, JsonEscapes::kYaml), R"("\u007f\u0085é\u2028€\ufeff\uffff")");
}

TEST(JsonStringTest, ATruncatedCharacterIsReplaced) {
  EXPECT_EQ(InJson("a\xe2\x80", JsonEscapes::kYaml), "\"a\ufffd\"");
}

}  // namespace
}  // namespace gneiss
