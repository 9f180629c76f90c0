// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>
#include <algorithm>
#include <cerrno>

#include "server/remote/aws/s3_signature.h"
#include "server/remote/testing/scripted_s3.h"

namespace gneiss::server::remote {
namespace {

S3Client::Response S3Refusal(long status, const std::string& code, std::string etag = "") {
  return {status, "<Error><Code>" + code + "</Code></Error>", std::move(etag)};
}

TEST(S3StoreTest, AnUploadNeedsAnETagAndNoError) {
  ScriptedS3 s3;
  s3.responses = {
      S3Refusal(400, "BadDigest"), S3Refusal(200, "InternalError", "e"), {200}, {200, "", "e"}};
  for (const bool succeeds : {false, false, true})
    EXPECT_EQ(s3.store->Put("key", engine::BodyOf("bytes")).has_value(), succeeds);
}

TEST(S3StoreTest, EveryPutAsksForEncryption) {
  S3Options options;
  options.put_headers = {"x-amz-server-side-encryption: AES256"};
  ScriptedS3 s3(options);
  s3.responses = {S3Refusal(400, "BadDigest"), {200, "", "e"}, {200, "", "e"}};
  EXPECT_TRUE(s3.store->Put("key", engine::BodyOf("bytes")) && s3.store->PutIf("key", "bytes", ""));
  for (const auto& headers : s3.sent_headers)
    EXPECT_EQ(headers.back(), options.put_headers.front());
}

TEST(S3StoreTest, AnETagLosesItsQuotesOnlyAfterTheRightOneWasRefused) {
  ScriptedS3 s3;
  s3.responses = {{412}, {200, "", R"("newer")"}};
  EXPECT_EQ(s3.store->PutIf("key", "bytes", R"("a")").error().code, Errc::kAlreadyExists);
  s3.responses = {{412}, {200, "", R"("a")"}, {200, "", R"("b")"}, {200, "", R"("c")"}};
  EXPECT_TRUE(s3.store->PutIf("key", "bytes", s3.store->PutIf("key", "bytes", R"("a")").value()));
  EXPECT_EQ(s3.sent_headers.back().back(), "If-Match: b");
}

TEST(S3StoreTest, ErrorsTellALossFromAnOutageAndFromARefusal) {
  const auto error_of = [](S3Client::Response response) {
    ScriptedS3 s3;
    s3.responses = {std::move(response)};
    return s3.store->Get("key", engine::ObjectStore::Range{0, 10}).error();
  };
  EXPECT_EQ(error_of(S3Refusal(404, "NoSuchKey")).code, Errc::kNotFound);
  EXPECT_EQ(error_of(S3Refusal(404, "NoSuchBucket")).code, Errc::kStorage);
  EXPECT_EQ(error_of(S3Refusal(416, "InvalidRange")).code, Errc::kCorrupt);
  EXPECT_EQ(error_of({206, "short"}).code, Errc::kCorrupt);
  EXPECT_EQ(error_of(S3Refusal(503, "SlowDown")).os_error, EAGAIN);
  EXPECT_EQ(error_of(S3Refusal(403, "AccessDenied")).os_error, 0);
  EXPECT_TRUE(error_of(S3Refusal(403, "InvalidObjectState")).detail.contains("archived"));
}

// The expected signature is botocore's.
TEST(S3SignatureTest, HeadersAreSortedByNameAlone) {
  std::vector<std::string> headers{"x-amz-server-side-encryption-aws-kms-key-id: alias/k",
                                   "x-amz-server-side-encryption: aws:kms"};
  SignS3Request("PUT", "https://s3.invalid:9/b/k?a=1&b=%2F", "eu-west-1", {"id", "secret", "token"},
                1'700'000'000'000, headers);
  EXPECT_EQ(headers.back().substr(headers.back().rfind('=') + 1),
            "d51223393a5c285b88a74d5795dea392c46e756a7b2a6f8a9991d1df7bf93945");
}

}  // namespace
}  // namespace gneiss::server::remote
