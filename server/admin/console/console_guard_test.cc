// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/console_guard.h"

#include <string>
#include <utility>

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

HttpRequest LocalRequest(HttpHeaders headers = {}) {
  headers.try_emplace("host", "localhost:9644");
  return {.method = "GET",
          .headers = std::move(headers),
          .peer = {.is_local = true},
          .caller = {.authentication = HttpCaller::Authentication::kNotRequired}};
}

int GuardStatus(const HttpRequest& request, ConsoleAccess access = ConsoleAccess::kLoopback,
                const std::string& bound_host = "127.0.0.1") {
  const ConsoleGuard guard({.access = access}, bound_host, [] { return false; });
  return guard.DenialOfApi(request, std::nullopt).value_or(HttpResponse()).status;
}

TEST(ConsoleGuardTest, APortBeyondLoopbackRefusesEvenLocalPeers) {
  for (const char* const host : {"", "0.0.0.0", "::", "192.0.2.1", "broker.example"}) {
    EXPECT_EQ(GuardStatus(LocalRequest(), ConsoleAccess::kLoopback, host), 403) << host;
  }
}

TEST(ConsoleGuardTest, TheHostHeaderMustNameLoopback) {
  for (const char* const host : {"localhost", "LOCALHOST:1", "127.0.0.2:80", "[::1]:9644"}) {
    EXPECT_EQ(GuardStatus(LocalRequest({{"host", host}})), 200) << host;
  }
  for (const char* const host :
       {"", "localhost.example", "127.0.0.1.example", "0.0.0.0", "a@localhost", "["}) {
    EXPECT_EQ(GuardStatus(LocalRequest({{"host", host}})), 403) << host;
    EXPECT_EQ(GuardStatus(LocalRequest({{"host", host}}), ConsoleAccess::kContainer), 403) << host;
  }
}

TEST(ConsoleGuardTest, TheOriginMustBeTheConsoleItself) {
  EXPECT_EQ(GuardStatus(LocalRequest({{"origin", "http://localhost:9644"}})), 200);
  for (const char* const origin : {"", "null", "http://localhost", "http://localhost:3000"}) {
    EXPECT_EQ(GuardStatus(LocalRequest({{"origin", origin}})), 403) << origin;
  }
  EXPECT_EQ(GuardStatus(LocalRequest({{"sec-fetch-site", "same-site"}})), 403);
}

TEST(ConsoleGuardTest, ARemotePeerNeedsAContainerOrALogin) {
  HttpRequest request = LocalRequest();
  request.peer.is_local = false;
  EXPECT_EQ(GuardStatus(request), 403);
  EXPECT_EQ(GuardStatus(request, ConsoleAccess::kContainer, ""), 200);
  EXPECT_EQ(GuardStatus(request, ConsoleAccess::kLogin, ""), 401);
  request.caller.authentication = HttpCaller::Authentication::kSucceeded;
  EXPECT_EQ(GuardStatus(request, ConsoleAccess::kLogin, ""), 200);
}

}  // namespace
}  // namespace gneiss::server
