// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/origin_policy.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

struct OriginCase {
  // Those that admit it: Health, Metrics, Snapshot, Registry, Console, console with Login.
  std::string admitted;
  std::string host;
  HttpHeaders headers{};
  std::string bound_host = "127.0.0.1";
  HttpCaller::Authentication authentication = HttpCaller::Authentication::kNotRequired;
};

std::string PoliciesAdmitting(const OriginCase& row) {
  using enum OriginPolicy::Pages;
  const std::pair<char, OriginPolicy> policies[] = {
      {'H', kAnyOrigin},
      {'M', kScrapers},
      {'S', kNoPages},
      {'R', kApiClients},
      {'C', {kSameOrigin, OriginPolicy::Hosts::kLoopback}},
      {'L', {kSameOrigin, OriginPolicy::Hosts::kAny}}};
  HttpRequest request{
      .method = "GET", .headers = row.headers, .caller = {.authentication = row.authentication}};
  request.headers["host"] = row.host;
  std::string admitted;
  for (const auto& [letter, policy] : policies) {
    admitted += policy.WhyRefused(request, row.bound_host) ? '-' : letter;
  }
  return admitted;
}

TEST(OriginPolicyTest, EachPolicyAdmitsWhatTheTableSays) {
  const HttpHeaders browser = {{"user-agent", "Mozilla/5.0 (KHTML, like Gecko)"}};
  const std::vector<OriginCase> table = {
      {"HMSRCL", "localhost"},
      {"HMSRCL", "LOCALHOST:1", browser},
      {"HMSRCL", "app.localhost:1", browser},
      {"HMSRCL", "127.0.0.2:80"},
      {"HMSRCL", "[::1]:9644"},
      {"HMSRCL", "[::ffff:127.0.0.1]"},
      {"HMSR-L", ""},
      {"HMSR-L", "["},
      {"HMSR-L", "a@localhost"},
      {"HMSR-L", "0.0.0.0", browser},
      {"HMSR-L", "gneiss:8081", browser},
      {"HMSR-L", "host.docker.internal", browser},
      // Public names.
      {"HMS--L", "rebind.example"},
      {"HMS--L", "localhost.example"},
      {"HMS--L", "127.0.0.1.example"},
      {"H-S--L", "rebind.example", browser},
      {"H-S--L", "rebind.example", browser, "::1"},
      {"HMSR-L", "broker.example", {}, ""},
      {"HMS--L", "broker.example", browser, ""},
      {"HMSR-L", "broker.example", browser, "Broker.example"},
      {"HMSR-L", "broker.example", browser, "127.0.0.1", HttpCaller::Authentication::kSucceeded},
      // Pages.
      {"HM--CL", "localhost:1", {{"origin", "http://localhost:1"}}},
      {"HM---L", "broker.example", {{"origin", "https://broker.example"}}},
      {"HM----", "localhost:1", {{"origin", "http://localhost:2"}}},
      {"HM----", "localhost:1", {{"origin", "http://localhost"}}},
      {"HM----", "localhost", {{"origin", "null"}}},
      {"HM----", "localhost", {{"origin", ""}}},
      {"HM----", "localhost", {{"origin", "null"}}, "", HttpCaller::Authentication::kSucceeded},
      {"HM----", "localhost", {{"sec-fetch-site", "cross-site"}}},
      {"HM----", "localhost", {{"sec-fetch-site", "same-site"}}},
      {"HMSRCL", "localhost", {{"sec-fetch-site", "none"}}},
  };
  for (const OriginCase& row : table) {
    EXPECT_EQ(PoliciesAdmitting(row), row.admitted)
        << row.host << " on " << row.bound_host << ::testing::PrintToString(row.headers);
  }
}

}  // namespace
}  // namespace gneiss::server
