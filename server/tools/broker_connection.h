// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/result.h"
#include "server/net/client/api_versions.h"
#include "server/net/client/blocking_client.h"
#include "server/tools/client_config.h"
#include "server/tools/failure.h"

struct ssl_st;

namespace gneiss::tools {

// In this file, a returned error is retriable on a new connection. What no retry would change is
// thrown as a Failure: authentication failures, invalid settings, unsupported versions.

bool IsAuthenticationFailure(const Failure& failure);

// "Failed to construct kafka producer" or the like.
Failure ClientConstructionFailure(ClientKind kind, const Failure& cause);

struct ClientSecurity;

// BrokerConnection is an authenticated connection to one broker. Its timeout starts as
// request.timeout.ms. Threads: one at a time.
class BrokerConnection {
 public:
  // The highest version that both sides support.
  template <class Request>
  std::int16_t VersionOf(std::int16_t version_max = Request::kMaxVersion) const {
    return ChooseVersion(Request::kApiKey, Request::kMinVersion, version_max, Request::kName);
  }

  template <class Response, class Request>
  Result<Response> Call(const Request& request, std::int16_t version_max = Request::kMaxVersion) {
    GNEISS_RETURN_IF_ERROR(ReauthenticateIfDue());
    return client_.Call<Request, Response>(request, VersionOf<Request>(version_max));
  }

  // For pipelining and polling. Who sends through it has to call ReauthenticateIfDue.
  server::BlockingClient& client() { return client_; }
  bool HasBufferedInput() const;  // TLS has read a response that poll no longer reports
  const std::vector<server::SupportedApi>& versions() const { return versions_; }

  // Whether the SASL session is about to expire (KIP-368).
  bool IsReauthenticationDue() const;
  // REQUIRES: no response is outstanding.
  Status ReauthenticateIfDue();

 private:
  friend class Connector;
  BrokerConnection(server::BlockingClient client, std::shared_ptr<const ClientSecurity> security)
      : client_(std::move(client)), security_(std::move(security)) {}

  Status Handshake(const std::string& host);
  Status Authenticate();
  std::int16_t ChooseVersion(std::int16_t api_key, std::int16_t min, std::int16_t max,
                             std::string_view name) const;

  server::BlockingClient client_;
  const ssl_st* tls_session_ = nullptr;  // owned by client_
  std::shared_ptr<const ClientSecurity> security_;
  std::vector<server::SupportedApi> versions_;
  std::chrono::steady_clock::time_point reauthenticate_at_ =
      std::chrono::steady_clock::time_point::max();
};

using ServerAddress = std::pair<std::string, std::int32_t>;  // host and port

// Connector opens the connections of one client. It can be copied. Threads: any.
class Connector {
 public:
  // Parses bootstrap.servers, and reads the stores and credentials that security.protocol needs.
  // Throws ClientConstructionFailure.
  explicit Connector(const ClientConfig& config);

  const std::vector<ServerAddress>& bootstrap_servers() const { return bootstrap_servers_; }

  // One attempt. Waits socket.connection.setup.timeout.ms for TCP, and request.timeout.ms for each
  // step of the handshake; `wait_max` bounds both.
  Result<BrokerConnection> Connect(
      const std::string& host, std::int32_t port,
      std::chrono::milliseconds wait_max = std::chrono::milliseconds::max()) const;

 private:
  std::vector<ServerAddress> bootstrap_servers_;
  std::shared_ptr<const ClientSecurity> security_;
  std::string client_id_;
  std::chrono::milliseconds setup_timeout_;
  std::chrono::milliseconds request_timeout_;
};

// "host:port,host:port". Throws as Java's clients do.
std::vector<ServerAddress> ParseServers(std::string_view text);

}  // namespace gneiss::tools
