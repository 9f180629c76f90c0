// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/console_guard.h"

#include <string>

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

HttpRequest LocalRequest() {
  return {.method = "GET",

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
