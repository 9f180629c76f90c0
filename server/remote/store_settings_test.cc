// SPDX-License-Identifier: Apache-2.0
#include "server/remote/store_settings.h"

#include <gtest/gtest.h>

#include "server/remote/aws/xml_texts.h"

namespace gneiss::server::remote {
namespace {

Result<S3Options> ReadWithKeys(const std::string& url, ConfigMap settings = {}) {
  settings.emplace("gneiss.remote.s3.access.key.id", "id");
  settings.emplace("gneiss.remote.s3.secret.access.key", "secret");
  return ReadS3Options(url, settings);
}

TEST(StoreSettingsTest, TheBucketIsInTheHostOnlyOnAws) {
  for (const char* const name : {"AWS_REGION", "AWS_DEFAULT_REGION"}) ::unsetenv(name);
  EXPECT_EQ(ReadWithKeys("s3://logs").value().bucket_url,
            "https://logs.s3.us-east-1.amazonaws.com");
  EXPECT_EQ(ReadWithKeys("s3://a.b").value().bucket_url, "https://s3.us-east-1.amazonaws.com/a.b");
  const S3Options own =
      ReadWithKeys("s3://logs/a/b/", {{"gneiss.remote.s3.endpoint", "http://[::1]:9/"}}).value();
  EXPECT_EQ(own.bucket_url, "http://[::1]:9/logs");
  EXPECT_EQ(own.prefix, "a/b/");
}

TEST(StoreSettingsTest, BadValuesAreRefusedWithoutShowingAPassword) {
  for (const char* url :
       {"", "s3://", "s3://a/../b", "s3://a/b=c", "s3://u:hidden@a", "file://x"}) {
    const auto read = ReadWithKeys(url);
    ASSERT_FALSE(read) << url;
    EXPECT_FALSE(read.error().detail.contains("hidden"));
  }
  EXPECT_FALSE(ReadWithKeys("s3://a", {{"gneiss.remote.s3.endpoint", "ftp://host"}}));
  EXPECT_FALSE(ReadWithKeys("s3://a", {{"gneiss.remote.s3.region", "a/b"}}));
  EXPECT_FALSE(ReadWithKeys("s3://a", {{"gneiss.remote.s3.access.key.id", "a\r\nb"}}));
}

TEST(StoreSettingsTest, TheRegionSettingComesBeforeTheVariable) {
  ::setenv("AWS_REGION", "eu-west-1", 1);
  EXPECT_EQ(ReadWithKeys("s3://a").value().region, "eu-west-1");
  EXPECT_EQ(ReadWithKeys("s3://a", {{"gneiss.remote.s3.region", "own"}}).value().region, "own");
  ::unsetenv("AWS_REGION");
}

TEST(StoreSettingsTest, AKmsKeyNeedsKms) {
  ConfigMap settings{{"gneiss.remote.s3.sse.kms.key.id", "alias/backup"}};
  EXPECT_FALSE(ReadWithKeys("s3://a", settings));
  settings["gneiss.remote.s3.sse"] = "aws:kms";
  EXPECT_EQ(ReadWithKeys("s3://a", settings).value().put_headers.size(), 2U);
}

TEST(XmlTextsTest, OnlyAWholeDocumentWithoutADoctypeCounts) {
  ASSERT_TRUE(LoadXmlParser());
  EXPECT_EQ(ReadXmlTexts("<a><k>x&amp;</k><k>y</k></a>")["k"],
            (std::vector<std::string>{"x&", "y"}));
  EXPECT_TRUE(ReadXmlTexts("<a><k>x</k>").empty());
  EXPECT_TRUE(ReadXmlTexts("<!DOCTYPE a [<!ENTITY e 'x'>]><a>&e;</a>").empty());
}

}  // namespace
}  // namespace gneiss::server::remote
