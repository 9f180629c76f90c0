// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/http_url.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

using ::testing::ElementsAre;

HttpParameters QueryOf(const std::string& target) { return ParseHttpTarget(target).value().query; }

std::string PartsOf(const std::optional<HttpUrl>& url) {
  if (!url) return "invalid";
  return (url->uses_tls ? "tls " : "") + url->authority + " " + url->target;
}

TEST(HttpTargetTest, PathIsSplitBeforeItIsDecodedAndIsNotNormalized) {
  EXPECT_THAT(ParseHttpTarget("/a/b%2Fc+d?x=/").value().segments, ElementsAre("a", "b/c+d"));
  EXPECT_THAT(ParseHttpTarget("/").value().segments, ElementsAre(""));
  EXPECT_THAT(ParseHttpTarget("//a/").value().segments, ElementsAre("", "a", ""));
  EXPECT_THAT(ParseHttpTarget("/./../%2541").value().segments, ElementsAre(".", "..", "%41"));
}

TEST(HttpTargetTest, QueryIsDecodedAsAForm) {
  EXPECT_EQ(QueryOf("/snapshot?to=%2Fback%20up%2Fa+b%2B&x&y=&"),
            (HttpParameters{{"to", "/back up/a b+"}, {"x", ""}, {"y", ""}}));
  EXPECT_EQ(QueryOf("/snapshot?"), HttpParameters());
}

TEST(HttpTargetTest, UnescapedCharactersAreAccepted) {
  const std::string path = "/b\xc3\xa4r/\xff[1]{2}|^`\"<>\\#?=;:@";
  EXPECT_EQ(QueryOf("/snapshot?to=" + path).at("to"), path);
}

TEST(HttpTargetTest, RepeatedParametersKeepTheirOrderWhereAllowed) {
  const HttpTarget target = ParseHttpTarget("/?k=c&k=b&k=a", RepeatedParameters::kAllowed).value();
  EXPECT_EQ(target.query.at("k"), "c");
  EXPECT_THAT(target.repeated, ElementsAre(::testing::Pair("k", "b"), ::testing::Pair("k", "a")));
}

TEST(HttpTargetTest, MalformedTargetsAreRefused) {
  for (const char* const target :
       {"", "metrics", "*", "?a", "/%", "/%4", "/%zz", "/a?to=%g0", "/a?%=1", "/a?to=1&to=2"}) {
    EXPECT_FALSE(ParseHttpTarget(target)) << target;
  }
}

TEST(HttpTargetTest, AnyPathSurvivesAQuery) {
  std::string path = "/data/\xc3\xa4 &?=+%#";
  for (int c = 1; c < 256; ++c) path += static_cast<char>(c);
  EXPECT_EQ(QueryOf("/snapshot?to=" + EncodeForQuery(path)).at("to"), path);
}

TEST(HttpUrlTest, IsSplitAndKeepsItsTargetAsWritten) {
  EXPECT_EQ(PartsOf(ParseHttpUrl("https://a_b")), "tls a_b /");
  EXPECT_EQ(PartsOf(ParseHttpUrl("http://a?b=c#d")), "a /?b=c");
  EXPECT_EQ(PartsOf(ParseHttpUrl("http://[::1]:81/k")), "[::1]:81 /k");
  EXPECT_EQ(PartsOf(ParseHttpUrl("http://127.0.0.1:81/k")), "127.0.0.1:81 /k");
  EXPECT_EQ(PartsOf(ParseHttpUrl("http://1.2.3.4.test/")), "1.2.3.4.test /");
  EXPECT_EQ(PartsOf(ParseHttpUrl("http://a/\xc3\xa4%2f?b[]=|+%&c")), "a /\xc3\xa4%2f?b[]=|+%&c");
}

TEST(HttpUrlTest, OtherSchemesMissingHostsAndUserInformationAreRefused) {
  for (const char* const url : {"", "a/b", "ftp://a", "http:a", "http:///a", "http://a:/",
                                "http://a:1x/", "http://u:p@a/"}) {
    EXPECT_FALSE(ParseHttpUrl(url)) << url;
  }
}

}  // namespace
}  // namespace gneiss::server
