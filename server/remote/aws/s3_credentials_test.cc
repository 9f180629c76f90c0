// SPDX-License-Identifier: Apache-2.0
#include "server/remote/aws/s3_credentials.h"

#include <map>

#include <gtest/gtest.h>

namespace gneiss::server::remote {
namespace {

struct CredentialsClock final : Clock {
  TimestampMs WallMs() const override { return now; }
  TimePoint Now() const override { return {}; }
  TimestampMs now = 0;
};

Result<CredentialsSource> ContainerAt(const std::string& url) {
  std::map<std::string, std::string> set{{"AWS_CONTAINER_CREDENTIALS_FULL_URI", url}};
  return MakeCredentialsSource("container", "", [&set](const char* name) { return set[name]; });
}

TEST(S3CredentialsTest, KeysAreRenewedHalfwayAndOutlastAFailedRenewal) {
  CredentialsClock clock;
  S3Credentials credentials(ContainerAt("http://127.0.0.1/keys").value(), clock);
  int calls = 0;
  const auto has_keys_at = [&](TimestampMs now) {
    clock.now = now;
    const auto respond = [&calls](const CredentialsRequest&) -> Result<std::string> {
      return ++calls > 1
                 ? "[]"
                 : R"({"AccessKeyId": "a", "SecretAccessKey": "b", "Expiration": "1970-01-01T00:01:00Z"})";
    };
    return credentials.Get(respond).has_value();
  };
  EXPECT_TRUE(has_keys_at(0) && has_keys_at(29'999));
  EXPECT_EQ(calls, 1);
  EXPECT_TRUE(has_keys_at(30'000) && has_keys_at(30'001));
  EXPECT_EQ(calls, 2);
  EXPECT_FALSE(has_keys_at(60'000));
}

TEST(S3CredentialsTest, RefusedKeysAreRenewedOnce) {
  CredentialsClock clock;
  int calls = 0;
  S3Credentials credentials(
      [&calls](const auto&) { return S3Keys{"a", "b", std::to_string(++calls), 3'600'000}; },
      clock);
  const S3Keys first = credentials.Get(nullptr).value();
  EXPECT_FALSE(credentials.NoteRefused(first));  // they are new
  for (const TimestampMs now : {60'000, 120'000}) {
    clock.now = now;
    EXPECT_TRUE(credentials.NoteRefused(first));
    EXPECT_EQ(credentials.Get(nullptr).value().session_token, "2");
  }
}

TEST(S3CredentialsTest, ATokenGoesToNoOtherHostInPlainText) {
  for (const char* url :
       {"", "http://a.invalid/", "http://127.0.0.1.invalid", "http://127.0.0.1@a.invalid"})
    EXPECT_FALSE(ContainerAt(url)) << url;
}

}  // namespace
}  // namespace gneiss::server::remote
