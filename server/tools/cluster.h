// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/backoff.h"
#include "protocol/base/result.h"
#include "protocol/messages/metadata.h"
#include "server/net/client/api_versions.h"
#include "server/tools/broker_connection.h"
#include "server/tools/client_config.h"
#include "server/tools/failure.h"

namespace gneiss::tools {

struct Node {
  std::int32_t id = -1;
  std::string host;
  std::int32_t port = 0;
  std::optional<std::string> rack;
  bool fenced = false;

  std::string ToString() const;  // as Java prints one
};

// Cluster is what Java's tools have in their admin client: calls to the broker that they are for,
// in a version that both sides know, repeated until the time for a call is up. A tool that is
// started before its broker therefore waits for it, which scripts rely on.
//
// All functions throw Failure. Threads: one.
class Cluster {
 public:
  static constexpr std::int32_t kAny = -1;

  // `settings` may be those of a --command-config.
  Cluster(const std::string& bootstrap_servers, const Settings& settings);
  explicit Cluster(const ClientConfig& config);

  // One request and its answer. `node` is a broker's id, or kAny for the bootstrap broker, which
  // passes on what is the controller's work. The answer may still have error codes in it.
  template <class Response, class Request>
  Response Ask(const Request& request, std::int32_t node = kAny,
               std::int16_t version_max = Request::kMaxVersion) {
    Patience patience = NewPatience();
    while (true) {
      Result<Response> response = TryToAsk<Response>(request, node, version_max);
      if (response) return std::move(*response);
      connections_.erase(node);
      WaitOrGiveUp(patience, response.error(), Request::kName);
    }
  }

  // The version that Ask() would take, for requests that say the same in other fields by version.
  template <class Request>
  std::int16_t VersionOf(std::int32_t node = kAny,
                         std::int16_t version_max = Request::kMaxVersion) {
    return AwaitConnection(node).VersionOf<Request>(version_max);
  }

  // Whether the bootstrap broker serves an API.
  bool Serves(std::int16_t api_key, std::int16_t version = 0);

  // Runs `attempt` again while it throws what passes by itself: leaders and coordinators move.
  template <class Attempt>
  auto Insist(Attempt attempt) {
    Patience patience = NewPatience();
    while (true) {
      try {
        return attempt();
      } catch (const Failure& failure) {
        if (!failure.passes_by_itself() || !Wait(patience)) throw;
        ForgetLeaders();
      }
    }
  }

  // Ask() for the active controller, retried across a failover. Throws the top-level error.
  template <class Response, class Request>
  Response AskController(const Request& request) {
    return Insist([&] {
      auto response = Ask<Response>(request);
      Check(response.error_code, response.error_message);
      return response;
    });
  }

  // The brokers that clients are told of, or the controllers.
  const std::vector<Node>& Nodes();
  std::set<std::int32_t> NodeIds();
  const Node& NodeOf(std::int32_t id);

  // Metadata of the given topics, or of all. Also learns the brokers.
  protocol::MetadataResponse Metadata(const std::optional<std::vector<std::string>>& topics);

  // Has the broker create a topic that does not exist, if it does so for clients at all.
  void CreateOnDemand(const std::string& topic);

  // The bootstrap address is that of the active one of these, which know no Metadata.
  void SetControllers(std::vector<Node> controllers);
  bool is_of_controllers() const { return is_of_controllers_; }

  // What a bootstrap broker answers at once; no waiting for one that is not there yet.
  void set_impatient() { call_time_ = std::chrono::milliseconds(0); }
  void set_call_time(std::chrono::milliseconds time) { call_time_ = time; }
  std::int32_t timeout_ms() const { return static_cast<std::int32_t>(request_time_.count()); }

  using Versions = server::SupportedApi;
  // What a broker says that it speaks.
  std::vector<Versions> VersionsOf(std::int32_t node) { return AwaitConnection(node).versions(); }

 private:
  struct Patience {
    std::chrono::steady_clock::time_point end;
    Backoff backoff{std::chrono::milliseconds(50), std::chrono::seconds(1), /*jitter=*/0.2};
  };

  template <class Response, class Request>
  Result<Response> TryToAsk(const Request& request, std::int32_t node, std::int16_t version_max) {
    GNEISS_ASSIGN_OR_RETURN(BrokerConnection* const connection, Connect(node));
    return connection->Call<Response>(request, version_max);
  }

  // Before a retry: reloads the brokers, or turns to the next controller.
  void ForgetLeaders();
  Result<BrokerConnection*> Connect(std::int32_t node);
  BrokerConnection& AwaitConnection(std::int32_t node);

  Patience NewPatience() const { return {std::chrono::steady_clock::now() + call_time_}; }
  static bool Wait(Patience& patience);  // false: the time is up
  void WaitOrGiveUp(Patience& patience, const Error& error, std::string_view request);

  Connector connector_;
  std::vector<ServerAddress> bootstrap_;
  std::chrono::milliseconds call_time_;
  std::chrono::milliseconds request_time_;
  std::map<std::int32_t, BrokerConnection> connections_;
  std::vector<Node> nodes_;
  bool is_of_controllers_ = false;
  bool complained_ = false;
};

// The settings of a --command-config file; none for no file.
Settings ReadSettings(const std::optional<std::string>& path);

}  // namespace gneiss::tools
