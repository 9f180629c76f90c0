// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/http_server.h"

#include <algorithm>
#include <atomic>
#include <future>
#include <new>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/stat.h>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/write.hpp>

#include "engine/testing/temp_dir.h"
#include "server/base/limits.h"
#include "server/net/http/control_client.h"
#include "server/net/http/local_socket.h"

namespace gneiss::server {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr std::size_t kEchoBytesMax = 0x40000;
constexpr char kGetStream[] = "GET /stream HTTP/1.1\r\n\r\n";

class HttpServerTest : public ::testing::Test {
 protected:
  void Start() { Start(dir_.path()); }
  void Start(const std::filesystem::path& directory) {
    auto server = HttpServer::Start({.address = HttpServerOptions::Address{"127.0.0.1", 0},
                                     .routes = Routes(),
                                     .interactive_threads = 1,
                                     .application_threads = 1,
                                     .capacity = capacity_});
    ASSERT_TRUE(server) << server.error().detail;
    server_ = std::move(*server);
    server_->OpenControlSocket(directory);
  }
  RouteTable Routes() {
    RouteTable routes;
    routes.Add({.method = "GET",
                .path = "/interactive",
                .origins = kNoPages,
                .permission = HttpPermission::Public(),
                .handler =
                    [this](const HttpRequest&) {
                      is_released_.wait(false);
                      return HttpResponse();
                    },
                .is_interactive = true});
    routes.Add({.method = "GET",
                .path = "/application",
                .origins = kNoPages,
                .permission = HttpPermission::Public(),
                .handler =
                    [this](const HttpRequest& request) {
                      return request.target.query.empty() ? RetryUntilReleased()
                                                          : HttpResponse{.body = "at once"};
                    },
                .is_for_applications = true});
    routes.Add({.method = "POST",
                .path = "/echo",
                .origins = kNoPages,
                .permission = HttpPermission::OnCluster(AclOperation::kAlter),
                .handler =
                    [](const HttpRequest& request) {
                      return HttpResponse{.body = request.body,
                                          .content_type = "application/octet-stream"};
                    },
                .body_bytes_max = kEchoBytesMax});
    for (const char* const method : {"GET", "POST"}) {
      for (const char* const path : {"/", "/{name}"}) {
        routes.Add({.method = method,
                    .path = path,
                    .origins = kNoPages,
                    .permission = HttpPermission::Public(),
                    .handler = [this](const HttpRequest& request) { return Handle(request); }});
      }
    }
    return routes;
  }
  HttpResponse RetryUntilReleased() {
    if (is_released_) return {.body = "released"};
    has_retried_ = true;
    has_retried_.notify_all();
    return {.status = 503, .retry = [this] { return RetryUntilReleased(); }};
  }
  HttpResponse Handle(const HttpRequest& request) {
    const std::string path = "/" + request.target.segments.at(0);
    if (path == "/wait") gate_.get_future().wait();
    if (path == "/throw") throw std::bad_alloc();
    if (path == "/large") return {.body = std::string(8'000'000, 'x')};
    if (path == "/stream") return {.next_chunk = make_stream_()};
    const bool trusted = request.caller.may({.operation = AclOperation::kAlter});
    return {.body =
                request.method + " " + path + (trusted ? " operator" : " visitor") + request.body};
  }
  // /stream repeats the last one for ever.
  void StartWithChunks(const std::vector<HttpChunk>& chunks) {
    make_stream_ = [chunks] {
      return [chunks, next = std::size_t{0}]() mutable {
        return chunks[std::min(next++, chunks.size() - 1)];
      };
    };
    Start();
  }
  static std::string SendAndReadUntil(tcp::socket& socket, const std::string& bytes,
                                      const std::string& end) {
    asio::write(socket, asio::buffer(bytes));
    std::string response;
    asio::read_until(socket, asio::dynamic_buffer(response), end);
    return response;
  }
  static std::string PostHeader(const std::string& path, std::size_t size,
                                const std::string& more = "") {
    return "POST " + path + " HTTP/1.1\r\n" + more + "Content-Length: " + std::to_string(size) +
           "\r\n\r\n";
  }
  tcp::socket Connect() {
    tcp::socket socket(context_);
    socket.connect({asio::ip::address_v4::loopback(), server_->port()});
    return socket;
  }
  // Everything the server says until it closes.
  std::string Exchange(const std::string& bytes) {
    tcp::socket socket = Connect();
    boost::system::error_code error;
    asio::write(socket, asio::buffer(bytes), error);
    socket.shutdown(tcp::socket::shutdown_send, error);
    std::string answer;
    asio::read(socket, asio::dynamic_buffer(answer), error);
    return answer;
  }

  HttpLimits capacity_;
  engine::testing::TempDir dir_;
  asio::io_context context_;
  std::atomic<bool> is_released_ = false;
  std::atomic<bool> has_retried_ = false;
  std::promise<void> gate_;
  std::function<std::function<HttpChunk()>()> make_stream_;
  std::unique_ptr<HttpServer> server_;
};

TEST_F(HttpServerTest, RequestBodiesHaveABudgetThatEachRequestReturns) {
  capacity_.body_bytes_max = 4;
  Start();
  EXPECT_THAT(Exchange(PostHeader("/echo", 5) + "12345"), StartsWith("HTTP/1.1 503"));
  EXPECT_THAT(Exchange(PostHeader("/echo", 4) + "1234"), EndsWith("1234"));
  EXPECT_THAT(Exchange(PostHeader("/echo", 4) + "5678"), EndsWith("5678"));
}

TEST_F(HttpServerTest, InteractiveRequestsAreBoundedAndDelayNoOthers) {
  Start();
  std::vector<tcp::socket> sockets;
  std::vector<pollfd> responses;
  for (int i = 0; i <= limits::kHttpInteractiveRequestsMax; ++i) {
    tcp::socket& socket = sockets.emplace_back(Connect());
    EXPECT_THAT(SendAndReadUntil(socket, "GET /a HTTP/1.1\r\n\r\n", "operator"), HasSubstr("200"));
    asio::write(socket, asio::buffer(std::string("GET /interactive HTTP/1.1\r\n\r\n")));
    responses.push_back({socket.native_handle(), POLLIN, 0});
  }
  EXPECT_EQ(::poll(responses.data(), responses.size(), -1), 1);
  EXPECT_THAT(Exchange("GET /interactive HTTP/1.1\r\n\r\n"), StartsWith("HTTP/1.1 503"));
  EXPECT_THAT(Exchange("GET /a HTTP/1.1\r\n\r\n"), StartsWith("HTTP/1.1 200"));
  is_released_ = true;
  is_released_.notify_all();
  server_.reset();
}

TEST_F(HttpServerTest, AnApplicationsRequestWaitsWithoutAThread) {
  capacity_.application_requests_max = 2;
  Start();
  tcp::socket waiting = Connect();
  asio::write(waiting, asio::buffer(std::string("GET /application HTTP/1.1\r\n\r\n")));
  has_retried_.wait(false);
  EXPECT_THAT(Exchange("GET /application?now HTTP/1.1\r\n\r\n"), EndsWith("at once"));
  is_released_ = true;
  EXPECT_THAT(SendAndReadUntil(waiting, "", "released"), StartsWith("HTTP/1.1 200"));
}

TEST_F(HttpServerTest, LargeResponsesThatNobodyReadsAreBounded) {
  capacity_.response_bytes_max = 8'000'000;
  Start();
  std::vector<tcp::socket> readers;
  for (const char* const status : {"200", "200", "200", "200", "503"}) {
    EXPECT_THAT(
        SendAndReadUntil(readers.emplace_back(Connect()), "GET /large HTTP/1.1\r\n\r\n", "\r\n"),
        StartsWith(std::string("HTTP/1.1 ") + status));
  }
  EXPECT_THAT(Exchange("GET /a HTTP/1.1\r\n\r\n"), StartsWith("HTTP/1.1 200"));
}

TEST_F(HttpServerTest, AnswersOverTcp) {
  Start();
  const std::string answer = Exchange("GET /metrics?a=b HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(answer, EndsWith("\r\n\r\nGET /metrics operator"));
}

TEST_F(HttpServerTest, AnAbsoluteTargetIsServedAndAnAmbiguousHostIsNot) {
  Start();
  EXPECT_THAT(Exchange("GET http://x:1/a%20b?c HTTP/1.1\r\nHost: x\r\n\r\n"),
              EndsWith("GET /a b operator"));
  EXPECT_THAT(Exchange("GET HTTP://[::1] HTTP/1.1\r\nHost: x\r\n\r\n"), EndsWith("GET / operator"));
  for (const std::string head :
       {"/ HTTP/1.1\r\nHost: x\r\nhost: x", "/ HTTP/1.1\r\nHost: x, y", "/ HTTP/1.1\r\nHost: x:1@y",
        "http://x@y/ HTTP/1.1", "ftp://x/ HTTP/1.1", "http:///a HTTP/1.1", "a HTTP/1.1"}) {
    EXPECT_THAT(Exchange("GET " + head + "\r\n\r\n"), StartsWith("HTTP/1.1 400")) << head;
  }
}

TEST_F(HttpServerTest, AnswersAreUtf8WhateverIsAskedFor) {
  Start();
  const std::string answer = Exchange("GET /caf%e9 HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_THAT(answer, EndsWith("GET /caf\uFFFD operator"));
}

TEST_F(HttpServerTest, AConnectionServesOneRequestAfterTheOther) {
  Start();
  tcp::socket socket = Connect();
  std::string buffer;
  for (int i = 0; i < 3; ++i) {
    asio::write(socket, asio::buffer("GET /" + std::to_string(i) + " HTTP/1.1\r\nHost: x\r\n\r\n"));
    const std::string end = "GET /" + std::to_string(i) + " operator";
    buffer.erase(0, asio::read_until(socket, asio::dynamic_buffer(buffer), end));
  }
}

TEST_F(HttpServerTest, AHeadHasNoBodyAndTellsTheLengthOfTheOneOfAGet) {
  Start();
  const std::string answer = Exchange("HEAD /healthz HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 200 OK\r\n"));
  const auto length = std::to_string(std::string("GET /healthz operator").size());
  EXPECT_THAT(answer, HasSubstr("Content-Length: " + length + "\r\n"));
  EXPECT_THAT(answer, EndsWith("\r\n\r\n"));
}

// A web page that somebody on this machine looks at can send a POST here.
TEST_F(HttpServerTest, TheOriginPolicyOfTheRouteIsEnforced) {
  Start();
  const std::string answer =
      Exchange("POST /x HTTP/1.1\r\nHost: x\r\nOrigin: http://evil.example\r\n\r\n");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 403"));
}

TEST_F(HttpServerTest, AForwardedRequestIsAVisitors) {
  Start();
  for (const std::string header :
       {"Forwarded: for=192.0.2.1", "X-Forwarded-For: 192.0.2.1", "Via: 1.1 proxy"}) {
    EXPECT_THAT(Exchange("POST /x HTTP/1.1\r\nHost: x\r\n" + header + "\r\n\r\n"),
                EndsWith("POST /x visitor"));
  }
}

TEST_F(HttpServerTest, BadInputIsAnsweredOrCutAndHarmsNobody) {
  Start();
  const std::string long_name(limits::kHttpHeaderBytesMax, 'a');
  const std::vector<std::string> inputs = {
      "",
      "\r\n\r\n",
      std::string(300, '\0'),
      "\x16\x03\x01\x02" + std::string(200, 'x'),
      "GET\r\n\r\n",
      "GET / HTTP/9.9\r\n\r\n",
      "GET /%zz HTTP/1.1\r\n\r\n",
      "GET / HTTP/1.1\r\n" + long_name + ": x\r\n\r\n",
      "GET /" + long_name + " HTTP/1.1\r\n\r\n",
      "POST / HTTP/1.1\r\nContent-Length: 99999999999999999999\r\n\r\n",
      "POST / HTTP/1.1\r\nContent-Length: -1\r\n\r\n",
      "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nxyz\r\n",
      "POST / HTTP/1.1\r\nContent-Length: 10\r\n\r\nshort",
  };
  for (const std::string& input : inputs) {
    const std::string answer = Exchange(input);
    if (!answer.empty()) EXPECT_THAT(answer, StartsWith("HTTP/1.1 400 ")) << input.substr(0, 60);
  }
  EXPECT_THAT(Exchange("GET /ok HTTP/1.1\r\nHost: x\r\n\r\n"), EndsWith("GET /ok operator"));
}

TEST_F(HttpServerTest, BodyUpToTheLimitReachesTheHandlerUnchanged) {
  Start();
  const std::string body(kEchoBytesMax, '\xff');
  EXPECT_TRUE(Exchange(PostHeader("/echo", body.size()) + body).ends_with("\r\n\r\n" + body));
  EXPECT_THAT(Exchange("POST /echo HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"
                       "2\r\nab\r\n1\r\nc\r\n0\r\n\r\n"),
              EndsWith("\r\n\r\nabc"));
}

TEST_F(HttpServerTest, BodyOverTheLimitGets413) {
  Start();
  const std::string chunked = "POST /echo HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
  for (const std::string& request :
       {PostHeader("/echo", kEchoBytesMax + 1),
        PostHeader("/echo", kEchoBytesMax + 1, "Expect: 100-continue\r\n"),
        PostHeader("/x", limits::kHttpBodyBytesMax + 1), chunked + "ffffffffffffffff\r\n",
        chunked + "40000\r\n" + std::string(kEchoBytesMax, 'x') + "\r\n1\r\nx\r\n0\r\n\r\n"}) {
    const std::string response = Exchange(request);
    EXPECT_THAT(response, StartsWith("HTTP/1.1 413 ")) << request.substr(0, 80);
    EXPECT_THAT(response, HasSubstr("Connection: close"));
  }
}

TEST_F(HttpServerTest, ClientThatSendsAllOfAnOversizedBodySeesThe413) {
  Start();
  tcp::socket socket = Connect();
  const std::string body(8'000'000, 'x');
  EXPECT_THAT(SendAndReadUntil(socket, PostHeader("/echo", body.size()) + body, "\r\n"),
              StartsWith("HTTP/1.1 413 "));
}

TEST_F(HttpServerTest, PermittedRequestGets100Continue) {
  Start();
  tcp::socket socket = Connect();
  EXPECT_EQ(
      SendAndReadUntil(socket, PostHeader("/echo", 3, "Expect: 100-Continue\r\n"), "\r\n\r\n"),
      "HTTP/1.1 100 Continue\r\n\r\n");
  EXPECT_THAT(SendAndReadUntil(socket, "abc", "abc"), StartsWith("HTTP/1.1 200 "));
}

TEST_F(HttpServerTest, RequestIsDeniedBeforeItsBodyIsSent) {
  Start();
  for (const std::string& header :
       {PostHeader("/echo", kEchoBytesMax, "Via: proxy\r\n"),
        PostHeader("/echo", 3, "Via: proxy\r\nExpect: 100-continue\r\n")}) {
    tcp::socket socket = Connect();
    EXPECT_THAT(SendAndReadUntil(socket, header, "\r\n"), StartsWith("HTTP/1.1 403 "));
  }
}

TEST_F(HttpServerTest, UnwantedBodyIsDiscardedAndNotTakenForARequest) {
  Start();
  const std::string body = "GET /inner HTTP/1.1\r\n\r\n";
  for (const char* const path : {"/echo", "/x", "/no/route", "/%"}) {
    const std::string responses = Exchange(PostHeader(path, body.size(), "Via: proxy\r\n") + body +
                                           "GET /ok HTTP/1.1\r\n\r\n");
    EXPECT_FALSE(responses.contains("inner")) << path;
    EXPECT_THAT(responses, EndsWith("GET /ok operator"));
  }
}

TEST_F(HttpServerTest, StreamIsChunkedAcrossPausesAndKeepsItsConnection) {
  StartWithChunks({"0123456789", "", "b", std::nullopt});
  tcp::socket socket = Connect();
  for (int i = 0; i < 2; ++i) {
    EXPECT_THAT(
        SendAndReadUntil(socket, kGetStream, "0\r\n\r\n"),
        EndsWith("Transfer-Encoding: chunked\r\n\r\na\r\n0123456789\r\n1\r\nb\r\n0\r\n\r\n"));
  }
}

TEST_F(HttpServerTest, StreamHasNoChunksForHttp10OrHead) {
  StartWithChunks({"a", "b", std::nullopt});
  EXPECT_THAT(Exchange("GET /stream HTTP/1.0\r\nConnection: keep-alive\r\n\r\n"),
              EndsWith("utf-8\r\n\r\nab"));
  EXPECT_THAT(Exchange("HEAD /stream HTTP/1.1\r\n\r\n"), EndsWith("chunked\r\n\r\n"));
}

TEST_F(HttpServerTest, FailedStreamLacksTheFinalChunk) {
  StartWithChunks({"a", Fail(Errc::kStorage, "unreadable")});
  EXPECT_THAT(Exchange(kGetStream), EndsWith("\r\n1\r\na\r\n"));
}

TEST_F(HttpServerTest, IdleStreamEndsWhenItsClientCloses) {
  StartWithChunks({"a", ""});
  EXPECT_THAT(Exchange(kGetStream), EndsWith("\r\n1\r\na\r\n"));
}

TEST_F(HttpServerTest, IdleStreamsHoldUpNeitherOtherRequestsNorShutdown) {
  StartWithChunks({"first", ""});
  std::vector<tcp::socket> streams;
  for (std::size_t i = 0; i < 2 * limits::kHttpThreads; ++i) {
    SendAndReadUntil(streams.emplace_back(Connect()), kGetStream, "first\r\n");
  }
  EXPECT_THAT(Exchange("GET /ok HTTP/1.1\r\n\r\n"), EndsWith("GET /ok operator"));
  server_.reset();
  EXPECT_THROW(SendAndReadUntil(streams.front(), "", "\n"), boost::system::system_error);
}

// An orchestrator that gets no answer restarts the broker.
TEST_F(HttpServerTest, IdleConnectionsMakeRoomForNewOnes) {
  Start();
  std::vector<tcp::socket> idle;
  for (int i = 0; i < limits::kHttpConnectionsMax + 8; ++i) {
    idle.push_back(Connect());
    asio::write(idle.back(), asio::buffer(std::string("GET / HTTP/1.1\r\nHost: x\r\n\r\n")));
    std::string answer;
    asio::read_until(idle.back(), asio::dynamic_buffer(answer), "operator");
  }
  EXPECT_THAT(Exchange("GET /ok HTTP/1.1\r\nHost: x\r\n\r\n"), EndsWith("GET /ok operator"));
  std::string rest;
  boost::system::error_code error;
  asio::read(idle.front(), asio::dynamic_buffer(rest), error);
  EXPECT_EQ(error, asio::error::eof) << "the oldest is closed";
}

TEST_F(HttpServerTest, ThoseWhoTakeNoAnswerMakeRoomForNewOnes) {
  Start();
  std::vector<tcp::socket> slow;
  for (int i = 0; i < limits::kHttpConnectionsMax + 2; ++i) {
    slow.push_back(Connect());
    slow.back().set_option(asio::socket_base::receive_buffer_size(4096));
    asio::write(slow.back(), asio::buffer(std::string("GET /large HTTP/1.1\r\nHost: x\r\n\r\n")));
    std::string begin;
    asio::read_until(slow.back(), asio::dynamic_buffer(begin), "200 OK");
  }
  EXPECT_THAT(Exchange("GET /ok HTTP/1.1\r\nHost: x\r\n\r\n"), EndsWith("GET /ok operator"));
}

TEST_F(HttpServerTest, AnAnswerThatThrowsEndsItsConnectionOnly) {
  Start();
  for (int i = 0; i < limits::kHttpConnectionsMax + 2; ++i) {
    EXPECT_EQ(Exchange("GET /throw HTTP/1.1\r\nHost: x\r\n\r\n"), "");
  }
  EXPECT_THAT(Exchange("GET /ok HTTP/1.1\r\nHost: x\r\n\r\n"), EndsWith("GET /ok operator"));
}

TEST_F(HttpServerTest, ALongAnswerDoesNotKeepOthersWaiting) {
  Start();
  std::future<std::string> slow = std::async(
      std::launch::async, [this] { return AskBroker(dir_.path(), "GET", "/wait")->body; });
  EXPECT_THAT(Exchange("GET /ok HTTP/1.1\r\nHost: x\r\n\r\n"), EndsWith("GET /ok operator"));
  gate_.set_value();
  EXPECT_EQ(slow.get(), "GET /wait operator");
}

TEST_F(HttpServerTest, TheControlSocketIsItsOwnersAlone) {
  Start();
  struct stat status{};
  ASSERT_EQ(::stat((dir_ / kControlSocket).c_str(), &status), 0);
  EXPECT_TRUE(S_ISSOCK(status.st_mode));
  EXPECT_EQ(status.st_mode & 0777, 0600u);
  const auto answer = AskBroker(dir_.path(), "POST", "/snapshot?to=%2Fx");
  ASSERT_TRUE(answer) << answer.error().detail;
  EXPECT_EQ(answer->body, "POST /snapshot operator");
}

// A socket's name holds 107 bytes; directories are often longer.
TEST_F(HttpServerTest, TheControlSocketLiesInAnyDirectory) {
  const std::filesystem::path deep = dir_ / std::string(100, 'a') / std::string(100, 'b');
  std::filesystem::create_directories(deep);
  Start(deep);
  EXPECT_TRUE(AskBroker(deep, "GET", "/"));
}

TEST_F(HttpServerTest, TheControlSocketOfAKilledBrokerIsReplacedAndOfAStoppedOneGone) {
  std::filesystem::create_directories(dir_ / "other");
  Start(dir_ / "other");
  std::filesystem::rename(dir_ / "other" / kControlSocket, dir_ / kControlSocket);  // nobody's now
  server_.reset();
  const auto nobody = AskBroker(dir_.path(), "GET", "/");
  ASSERT_FALSE(nobody);
  EXPECT_EQ(nobody.error().code, Errc::kNotFound);
  Start();
  EXPECT_TRUE(AskBroker(dir_.path(), "GET", "/"));
  server_.reset();
  EXPECT_FALSE(std::filesystem::exists(dir_ / kControlSocket));
}

TEST_F(HttpServerTest, StopsWithConnectionsOpen) {
  Start();
  tcp::socket half = Connect();
  asio::write(half, asio::buffer(std::string("GET / HT")));
  tcp::socket idle = Connect();
  server_.reset();
  std::string rest;
  boost::system::error_code error;
  asio::read(half, asio::dynamic_buffer(rest), error);
  EXPECT_TRUE(error);
}

TEST_F(HttpServerTest, TheControlClientGivesUpOnAProcessThatDoesNotRespond) {
  asio::io_context context;
  const auto path = LocalSocketPath::Open(dir_.path()).value();
  const asio::local::stream_protocol::acceptor silent(context, {path->name()});
  const auto response = AskBroker(dir_.path(), "POST", "/snapshot", std::chrono::milliseconds(10));
  ASSERT_FALSE(response);
  EXPECT_THAT(response.error().detail, HasSubstr("timed out"));
}

}  // namespace
}  // namespace gneiss::server
