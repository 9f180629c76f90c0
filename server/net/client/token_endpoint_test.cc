// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/token_endpoint.h"

#include <atomic>
#include <functional>
#include <future>
#include <string>

#include <gtest/gtest.h>

#include "protocol/messages/sasl_authenticate.h"
#include "protocol/messages/sasl_handshake.h"
#include "server/net/client/credential_source.h"
#include "server/net/client/oauthbearer_login.h"
#include "server/net/http/http_server.h"
#include "server/testing/fake_node.h"

namespace gneiss::server {
namespace {

// The endpoint issues "token-1", "token-2" and so on, each valid for an hour.
class TokenEndpointTest : public ::testing::Test {
 protected:
  ClientProperties Serve(std::function<int(int number)> status_of,
                         const std::string& refresh_factor) {
    HttpServerOptions options{.address = HttpServerOptions::Address{"127.0.0.1"}, .routes = {}};
    const auto issue = [this, status_of = std::move(status_of)](const HttpRequest&) {
      const int number = ++requests_;
      return HttpResponse{status_of(number), R"({"expires_in":3600,"access_token":"token-)" +
                                                 std::to_string(number) + "\"}"};
    };
    options.routes.Add({"POST", "/token", kAnyOrigin, HttpPermission::Public(), issue});
    server_ = HttpServer::Start(std::move(options)).value();
    return {{"sasl.oauthbearer.token.endpoint.url",
             "http://127.0.0.1:" + std::to_string(server_->port()) + "/token"},
            {"sasl.login.refresh.window.factor", refresh_factor},
            {"sasl.login.retry.backoff.max.ms", "60000"}};
  }

  const ClientProperties secret_{{"clientId", "app"}, {"clientSecret", "secret"}};
  std::atomic<int> requests_ = 0;
  std::unique_ptr<HttpServer> server_;
};

TEST_F(TokenEndpointTest, AnOutageDelaysNobodyElseWhileTheTokenIsValid) {
  std::promise<void> refreshing;
  std::promise<void> released;
  const auto hang_and_fail = [&](int number) {
    if (number == 2) {
      refreshing.set_value();
      released.get_future().wait();
    }
    return number == 1 ? 200 : 503;
  };
  const TokenRetriever token =
      MakeHttpTokenRetriever(Serve(hang_and_fail, "0"), secret_, nullptr).value();
  EXPECT_EQ(token().value(), "token-1");
  auto refresh = std::async(std::launch::async, token);
  refreshing.get_future().wait();
  EXPECT_EQ(token().value(), "token-1");
  released.set_value();
  EXPECT_EQ(refresh.get().value(), "token-1");
  EXPECT_EQ(token().value(), "token-1");
  EXPECT_EQ(requests_, 2);
}

TEST_F(TokenEndpointTest, ARevokedTokenIsReplacedAndAGoodOneIsKept) {
  testing::FakeNode node;
  node.On<protocol::SaslHandshakeRequest, protocol::SaslHandshakeResponse>(
      [](const auto&, std::int16_t) { return protocol::SaslHandshakeResponse(); });
  node.On<protocol::SaslAuthenticateRequest, protocol::SaslAuthenticateResponse>(
      [](const auto& request, std::int16_t) {
        const bool is_good = request.auth_bytes.text().contains("token-2");
        protocol::SaslAuthenticateResponse response;
        if (!is_good) response.error_code = ToWire(protocol::ErrorCode::kSaslAuthenticationFailed);
        return response;
      });
  const ClientProperties settings = Serve([](int) { return 200; }, "0.8");
  const auto read_login = [&] { return OAuthBearerLogin(settings, secret_, nullptr); };
  const PeerOptions options{
      .secure =
          SecureConnectionOf(
              {.name = "", .protocol = SecurityProtocol::kSaslPlaintext, .read_login = read_login})
              .value()};
  EXPECT_FALSE(PeerConnection::Open(node.address(), options));
  EXPECT_TRUE(PeerConnection::Open(node.address(), options));
  EXPECT_TRUE(PeerConnection::Open(node.address(), options));
}

}  // namespace
}  // namespace gneiss::server
