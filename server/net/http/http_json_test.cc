// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/http_json.h"

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

TEST(HttpJsonTest, ErrorMessageIsEscapedAndReadBackOnOneLine) {
  const HttpResponse response = JsonErrorResponse(409, "\"/b\xc3\xa4r\\\"\nexists");
  EXPECT_EQ(response.body, "{\"error\":\"\\\"/b\xc3\xa4r\\\\\\\"\\nexists\"}\n");
  EXPECT_EQ(ErrorIn(response.body), "\"/b\xc3\xa4r\\\" exists");
}

TEST(HttpJsonTest, BodyWithoutAnErrorMessageIsShownAsItIs) {
  for (const std::string body : {"", "disk full", "[]", "{}", R"({"error":1})", R"({"error":")"}) {
    EXPECT_EQ(ErrorIn(body + "\n"), body);
  }
}

}  // namespace
}  // namespace gneiss::server
