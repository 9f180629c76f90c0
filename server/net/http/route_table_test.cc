// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/route_table.h"

#include <type_traits>
#include <utility>

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

static_assert(!std::is_default_constructible_v<HttpPermission>, "every route names its permission");

class RouteTableTest : public ::testing::Test {
 protected:
  static HttpRoute Route(const char* method, const char* path,
                         HttpPermission permission = HttpPermission::Public()) {
    return {.method = method,
            .path = path,
            .origins = kNoPages,
            .permission = std::move(permission),
            .handler = [](const HttpRequest&) { return HttpResponse(); }};
  }
  std::expected<RouteTable::Match, HttpResponse> Find(const char* method,
                                                      const char* target) const {
    return routes_.Find({.method = method, .target = ParseHttpTarget(target).value()});
  }

  RouteTable routes_;
};

TEST_F(RouteTableTest, ParameterMatchesOneNonEmptySegment) {
  routes_.Add(Route("GET", "/topics/{topic}/keys/{key}"));
  EXPECT_EQ(Find("GET", "/topics/t/keys/a%2Fb").value().path_parameters,
            (HttpParameters{{"topic", "t"}, {"key", "a/b"}}));
  for (const char* const target : {"/topics/t/keys", "/topics//keys/k", "/topics/t/keys/a/b"}) {
    const auto match = Find("GET", target);
    ASSERT_FALSE(match) << target;
    EXPECT_EQ(match.error().status, 404);
  }
}

TEST_F(RouteTableTest, FirstMatchingRouteServes) {
  routes_.Add(Route("GET", "/versions/latest"));
  routes_.Add(Route("GET", "/versions/{version}"));
  EXPECT_EQ(Find("GET", "/versions/latest").value().route->path, "/versions/latest");
  EXPECT_EQ(Find("GET", "/versions/1").value().route->path, "/versions/{version}");
}

TEST_F(RouteTableTest, WrongMethodGets405WithTheMethodsThatThePeerCanUse) {
  routes_.Add(Route("GET", "/a"));
  routes_.Add(Route("DELETE", "/{name}"));
  routes_.Add(Route("PUT", "/a", HttpPermission::ControlSocketOnly()));
  const auto match = Find("PUT", "/a");
  ASSERT_FALSE(match);
  EXPECT_EQ(match.error().status, 405);
  EXPECT_EQ(match.error().headers.at("Allow"), "GET, HEAD, DELETE");
}

TEST_F(RouteTableTest, RouteWhosePermissionWouldNotBeCheckedIsFatal) {
  HttpRoute route = Route("GET", "/a", HttpPermission::OnCluster(AclOperation::kAlter));
  routes_.Add(Route("GET", "/{anything}"));
  EXPECT_DEATH(routes_.Add(route), "hides /a");
  route.runs_on_loop = true;
  EXPECT_DEATH(RouteTable().Add(route), "must be public");
  route = Route("GET", "/{name}",
                HttpPermission::OnResource(AclOperation::kRead, AclResourceType::kTopic, "topic"));
  EXPECT_DEATH(RouteTable().Add(route), "needs one parameter topic");
}

TEST(HttpPermissionTest, OnlyALocalProgramOfAnUnsecuredBrokerReadsATopicAnonymously) {
  const auto read = HttpPermission::OnResource(AclOperation::kRead, AclResourceType::kTopic, "t");
  const auto status = [&](const HttpPeer& peer, bool is_secured) {
    const HttpRequest request{.method = "GET",
                              .path_parameters = {{"t", "orders"}},
                              .peer = peer,
                              .caller = AnonymousCaller(peer, [=] { return is_secured; })};
    return read.DenialOf(request).value_or(HttpResponse()).status;
  };
  EXPECT_EQ(status({.is_local = true}, false), 200);
  EXPECT_EQ(status({.is_local = true}, true), 403);
  EXPECT_EQ(status({.is_local = false}, false), 403);
}

}  // namespace
}  // namespace gneiss::server
