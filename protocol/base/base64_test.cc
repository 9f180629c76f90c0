// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/base64.h"

#include <map>

#include <gtest/gtest.h>

#include "protocol/base/uuid.h"

namespace gneiss {
namespace {

TEST(Base64Test, KnownVectorsEncodeAndDecode) {
  const std::map<std::string, std::string> vectors = {
      {"", ""},        {"f", "Zg=="},        {"fo", "Zm8="},
      {"foo", "Zm9v"}, {"foob", "Zm9vYg=="}, {"\xfb\xff\xbf", "+/+/"}};
  for (const auto& [bytes, text] : vectors) {
    EXPECT_EQ(Base64(bytes), text);
    EXPECT_EQ(FromBase64(text), bytes);
  }
}

TEST(Base64Test, StandardDecoderRejectsNonCanonicalInput) {
  for (const char* text : {"Z", "Zg", "Zg=", "Zh==", "Zm9=", "Z===", "Zg==Zg==", "Zm 9",
                           "====", "-_-_", " Zg=", "Z=g="}) {
    EXPECT_FALSE(FromBase64(text).has_value()) << text;
  }
}

TEST(Base64Test, UrlFormHasItsOwnAlphabetAndNoPadding) {
  EXPECT_EQ(Base64Url("\xfb\xff"), "-_8");
  EXPECT_EQ(FromBase64Url("-_8"), "\xfb\xff");
  for (const char* text : {"+/8", "-_8=", "A"})
    EXPECT_FALSE(FromBase64Url(text).has_value()) << text;
}

TEST(Base64Test, UnpaddedDecoderAcceptsBothAlphabetsButNoUnusedBits) {
  EXPECT_EQ(FromUnpaddedBase64("-_8"), "\xfb\xff");
  EXPECT_EQ(FromUnpaddedBase64("+/8"), "\xfb\xff");
  for (const char* text : {"Zh", "Zg==", "A"}) {
    EXPECT_FALSE(FromUnpaddedBase64(text).has_value()) << text;
  }
}

// Hand-written cluster ids often end in such a character, and Kafka accepts them.
TEST(Base64Test, UuidIgnoresTheUnusedBitsOfItsLastCharacter) {
  EXPECT_EQ(Uuid::Parse("MkU3OEVBNTcwNTJENDM2Qk").value().ToString(), "MkU3OEVBNTcwNTJENDM2Qg");
  EXPECT_FALSE(Uuid::Parse("MkU3OEVBNTcwNTJENDM2+g").has_value());
}

}  // namespace
}  // namespace gneiss
