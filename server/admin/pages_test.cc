// SPDX-License-Identifier: Apache-2.0
#include "server/admin/pages.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/api/engine.h"
#include "engine/testing/temp_dir.h"

namespace gneiss::server {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

const HttpPeer kLocalPeer{.is_local = true};
const HttpPeer kRemotePeer{.is_local = false};

class PagesTest : public ::testing::Test {
 protected:
  PagesTest()
      : routes_(AdminRoutes({.metrics = [] { return std::string("gneiss_partitions 0\n"); },
                             .readiness = [this] { return readiness_; },
                             .snapshot = [this](const auto& to) { return Open().Snapshot(to); },
                             .flush =
                                 [this] {
                                   ++flushes_;
                                   return Status();
                                 }})) {}

  engine::Engine& Open() {
    if (engine_ != nullptr) return *engine_;
    engine::EngineOptions options;
    options.data_dirs = {dir_ / "data"};
    options.metadata_dir = dir_ / "data";
    auto engine = engine::Engine::Open(std::move(options));
    EXPECT_TRUE(engine) << engine.error().detail;
    engine_ = std::move(*engine);
    return *engine_;
  }
  HttpResponse Get(const std::string& target) { return Ask("GET", target, kRemotePeer); }
  HttpResponse Ask(const std::string& method, const std::string& target, const HttpPeer& peer) {
    HttpRequest request{.method = method, .target = ParseHttpTarget(target).value(), .peer = peer};
    if (!requires_authentication_) request.caller = AnonymousCaller(peer, [] { return false; });
    const auto match = routes_.Find(request);
    if (!match) return match.error();
    const auto denial = match->route->permission.DenialOf(request);
    return denial ? *denial : match->route->handler(request);
  }

  engine::testing::TempDir dir_;
  std::unique_ptr<engine::Engine> engine_;
  Readiness readiness_{.ready = true, .text = "ready\n"};
  bool requires_authentication_ = false;
  int flushes_ = 0;
  RouteTable routes_;
};

TEST_F(PagesTest, TellOfTheBroker) {
  EXPECT_EQ(Get("/healthz").status, 200);
  EXPECT_EQ(Get("/readyz").body, "ready\n");
  EXPECT_THAT(Get("/metrics").body, HasSubstr("gneiss_partitions 0\n"));
  EXPECT_EQ(Get("/nothing").status, 404);
}

TEST_F(PagesTest, AWrongMethodIsToldTheRightOnes) {
  const HttpResponse refused = Ask("PUT", "/metrics", kLocalPeer);
  EXPECT_EQ(refused.status, 405);
  EXPECT_EQ(refused.headers.at("Allow"), "GET, HEAD");
  EXPECT_EQ(Ask("GET", "/snapshot?to=/x", kLocalPeer).headers.at("Allow"), "POST");
  EXPECT_EQ(Ask("PUT", "/nothing", kLocalPeer).status, 404);
}

// An orchestrator must not restart a broker because it takes long to open its data.
TEST_F(PagesTest, ABrokerThatStartsLivesAndIsNotReady) {
  readiness_ = {.ready = false, .text = "not ready\nthe data is being opened\n"};
  EXPECT_EQ(Get("/healthz").status, 200);
  EXPECT_EQ(Get("/readyz").status, 503);
  EXPECT_THAT(Get("/readyz").body, HasSubstr("the data is being opened"));
}

TEST_F(PagesTest, OnlyThatTheProcessLivesIsToldWithoutAThread) {
  for (const std::string page : {"healthz", "readyz", "metrics"}) {
    const auto match = routes_.Find({.method = "GET", .target = {.segments = {page}}});
    EXPECT_EQ(match.value().route->runs_on_loop, page == "healthz");
  }
  EXPECT_EQ(Ask("PUT", "/healthz", kLocalPeer).status, 405);
}

TEST_F(PagesTest, UnauthenticatedCallerGetsOnlyHealthWithoutReasons) {
  requires_authentication_ = true;
  readiness_ = {.ready = false, .text = "not ready\n/data offline\n"};
  EXPECT_EQ(Get("/healthz").body, "ok\n");
  EXPECT_EQ(Get("/readyz").body, "not ready\n");
  EXPECT_THAT(Get("/metrics").headers.at("WWW-Authenticate"), StartsWith("Basic "));
  EXPECT_EQ(Ask("POST", "/snapshot", kLocalPeer).status, 401);
}

TEST_F(PagesTest, SnapshotIsForTheOperatorWhoSaysWhere) {
  const std::string target = "/snapshot?to=" + EncodeForQuery((dir_ / "snap").string());
  EXPECT_EQ(Ask("GET", target, kLocalPeer).status, 405);
  EXPECT_EQ(Ask("POST", target, kRemotePeer).status, 403);
  EXPECT_FALSE(std::filesystem::exists(dir_ / "snap"));
  EXPECT_EQ(Ask("POST", "/snapshot", kLocalPeer).status, 400);
  const HttpResponse relative = Ask("POST", "/snapshot?to=snap", kLocalPeer);
  EXPECT_EQ(relative.status, 400);
  EXPECT_EQ(relative.body,
            "{\"error\":\"A snapshot needs an absolute path, not \\\"snap\\\".\"}\n");

  const HttpResponse taken = Ask("POST", target, kLocalPeer);
  EXPECT_EQ(taken.status, 200);
  EXPECT_EQ(taken.content_type, "application/json");
  EXPECT_THAT(taken.body, StartsWith("{\"directory\":\"" + (dir_ / "snap").string() + "\","));
  EXPECT_THAT(taken.body, HasSubstr("\"scope\":\"this broker only"));
  EXPECT_TRUE(std::filesystem::exists(dir_ / "snap/FORMAT"));
  EXPECT_EQ(Ask("POST", target, kLocalPeer).status, 409);
}

TEST_F(PagesTest, OnlyTheControlSocketHasFlush) {
  EXPECT_EQ(Ask("POST", "/flush", kLocalPeer).status, 404);
  EXPECT_EQ(Ask("POST", "/flush", {.is_control_socket = true}).status, 200);
  EXPECT_EQ(flushes_, 1);
}

TEST(SnapshotJsonTest, IsOneLineWithItsFieldsInAFixedOrder) {
  engine::SnapshotReport report{};
  report.directory = "/a\"b";
  report.files.linked_bytes = 5'000'000'000;
  EXPECT_EQ(SnapshotJson(report),
            R"({"directory":"/a\"b","scope":"this broker only, everything in it at one moment",)"
            R"("pause_us":0,"duration_us":0,"linked_files":0,"linked_bytes":5000000000,)"
            R"("copied_files":0,"copied_bytes":0})"
            "\n");
}

}  // namespace
}  // namespace gneiss::server
