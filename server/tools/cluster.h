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

#include <functional>
#include "protocol/base/result.h"
#include "protocol/messages/metadata.h"
#include "server/net/client/api_versions.h"
#include "server/net/client/metadata_cache.h"
#include "server/net/client/retry.h"
#include "server/tools/client_config.h"
#include "server/tools/connector.h"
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
  Response Call(const Request& request, std::int32_t node = kAny,
                std::int16_t version_max = Request::kMaxVersion) {
    return *To(node).Call<Response>(request, version_max);
  }
  template <client::TypedCall C>
  C::Reply Call(const C& call, std::int32_t node = kAny) {
    return *To(node).Call(call);
  }

  // The version that Call() would take, for requests that say the same in other fields by version.
  template <class Request>
  std::int16_t VersionOf(std::int32_t node = kAny,
                         std::int16_t version_max = Request::kMaxVersion) {
    const auto version = AwaitConnection(node).VersionOf<Request>(version_max);
    if (!version) ThrowIfUnsupported(version.error());
    return *version;
  }

  // Whether a broker serves an API.
  bool Serves(std::int16_t api_key, std::int16_t version = 0, std::int32_t node = kAny);
  // On the connections that are opened from now on.
  void UseGneissApis() { connector_.SendSoftwareName(); }

  // client::Retry for an attempt that throws; the last Failure is thrown on. Each Call within it
  // tries once, so that leaders and coordinators are looked up again when a broker is down, too.
  template <class Attempt>
  auto Retry(const client::RetryPolicy& policy, Attempt attempt) {
    if constexpr (std::is_void_v<decltype(attempt())>) {
      RetryThrowing(policy, attempt);
    } else {
      std::optional<decltype(attempt())> result;
      RetryThrowing(policy, [&] { result.emplace(attempt()); });
      return std::move(*result);
    }
  }
  template <class Attempt>
  auto Retry(Attempt attempt) {
    return Retry({.timeout = call_time_, .is_retriable = IsRetriableForAdmin}, attempt);
  }
  // Calls `attempt(coordinator)` until the coordinator is found and ready.
  template <class Attempt>
  auto AtCoordinator(const client::FindCoordinator& key, Attempt attempt) {
    return Retry([&] { return attempt(CoordinatorOf(key)); });
  }

  // These throw while there is none. They are cached while the connection to that broker lasts.
  std::int32_t LeaderOf(const gneiss::TopicPartition& tp);
  std::int32_t CoordinatorOf(const client::FindCoordinator& key);
  // Before a retry: empties the cache, or turns to the next controller.
  void ForgetLeaders();

  // Call() for the active controller, retried across a failover. Throws the top-level error.
  template <class Response, class Request>
  Response CallController(const Request& request) {
    return Retry([&] {
      auto response = Call<Response>(request);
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
  std::chrono::milliseconds call_time() const { return call_time_; }
  std::int32_t timeout_ms() const { return static_cast<std::int32_t>(request_time_.count()); }

  using Versions = server::SupportedApi;
  // What a broker says that it speaks.
  std::vector<Versions> VersionsOf(std::int32_t node) {
    return AwaitConnection(node).versions().api_keys;
  }

 private:
  client::Route To(std::int32_t node);  // its calls succeed or throw
  void RetryThrowing(const client::RetryPolicy& policy, const std::function<void()>& attempt);
  // Reconnects and repeats `use` until it succeeds, unless Retry does that.
  void WithConnection(std::int32_t node, std::string_view request,
                      const std::function<Status(server::PeerConnection&)>& use);
  Result<server::PeerConnection*> Connect(std::int32_t node);
  server::PeerConnection& AwaitConnection(std::int32_t node);
  bool IsConnected(BrokerId node) const;

  Connector connector_;
  std::vector<ServerAddress> bootstrap_;
  std::chrono::milliseconds call_time_;
  std::chrono::milliseconds request_time_;
  std::map<std::int32_t, ConnectionPtr> connections_;
  client::MetadataCache cache_;
  std::vector<Node> nodes_;
  std::vector<ServerAddress> last_brokers_;  // for when no bootstrap server is left
  bool is_of_controllers_ = false;
  bool is_in_retry_ = false;
  bool complained_ = false;
};

// The settings of a --command-config file; none for no file.
Settings ReadSettings(const std::optional<std::string>& path);

}  // namespace gneiss::tools
