// SPDX-License-Identifier: Apache-2.0
#include "server/tools/cluster.h"

#include <filesystem>

#include "protocol/messages/api_versions.h"
#include "server/config/properties_file.h"
#include "server/net/client/calls/metadata.h"
#include "server/tools/client_settings.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

using protocol::ApiVersionsRequest;
using protocol::MetadataResponse;

ClientConfig AdminConfigOf(const std::string& bootstrap_servers, Settings settings) {
  settings["bootstrap.servers"] = bootstrap_servers;
  ClientConfig config(ClientKind::kAdmin, settings);
  if (config.IsGiven("default.api.timeout.ms") &&
      config.Int("default.api.timeout.ms") < config.Int("request.timeout.ms")) {
    throw ClientConstructionFailure(
        ClientKind::kAdmin,
        InvalidClientConfig(
            "default.api.timeout.ms must be no smaller than the value of request.timeout.ms, " +
            config.String("request.timeout.ms")));
  }
  return config;
}

std::chrono::milliseconds ApiTimeoutOf(const ClientConfig& config) {
  if (config.kind() == ClientKind::kProducer) return config.Millis("max.block.ms");
  const std::chrono::milliseconds timeout = config.Millis("default.api.timeout.ms");
  if (config.IsGiven("default.api.timeout.ms")) return timeout;
  return std::max(timeout, config.Millis("request.timeout.ms"));
}

// "createTopics" for a CreateTopicsRequest, which is what Java calls the call.
std::string CallName(std::string_view request) {
  request.remove_suffix(std::string_view("Request").size());
  if (request == "Metadata") return "listTopics";
  return LowerCase(request.substr(0, 1)) + std::string(request.substr(1));
}

}  // namespace

std::string Node::ToString() const {
  return host + ":" + std::to_string(port) + " (id: " + std::to_string(id) +
         " rack: " + rack.value_or("null") + " isFenced: " + (fenced ? "true" : "false") + ")";
}

Settings ReadSettings(const std::optional<std::string>& path) {
  if (!path) return {};
  Result<Settings> settings = server::ReadPropertiesFile(*path);
  if (settings) return std::move(*settings);
  std::error_code ignored;
  if (std::filesystem::exists(*path, ignored)) throw IllegalArgument(settings.error().detail);
  throw Failure("java.nio.file.NoSuchFileException", settings.error().detail);
}

Cluster::Cluster(const std::string& bootstrap_servers, const Settings& settings)
    : Cluster(AdminConfigOf(bootstrap_servers, settings)) {}

Cluster::Cluster(const ClientConfig& config)
    : connector_(config),
      bootstrap_(connector_.bootstrap_servers()),
      call_time_(ApiTimeoutOf(config)),
      request_time_(config.Millis("request.timeout.ms")) {}

void Cluster::RetryThrowing(const client::RetryPolicy& policy,
                            const std::function<void()>& attempt) {
  using protocol::ErrorCode;
  struct Restore {
    bool& flag;
    bool value;
    ~Restore() { flag = value; }
  };
  const Restore restore{is_in_retry_, std::exchange(is_in_retry_, true)};
  std::optional<Failure> last;
  (void)client::Retry(policy, [&]() -> Result<ErrorCode> {
    // Only the right coordinator reports concurrent transactions.
    if (last && last->code() != ErrorCode::kConcurrentTransactions) ForgetLeaders();
    last.reset();
    try {
      attempt();
      return ErrorCode::kNone;
    } catch (const Failure& failure) {
      last = failure;
      if (failure.is_no_response()) return Fail(Errc::kTimedOut, failure.message());
      return failure.code();
    }
  });
  if (last) throw Failure(*last);
}

void Cluster::WithConnection(std::int32_t node, std::string_view request,
                             const std::function<Status(server::PeerConnection&)>& use) {
  const auto attempt = [&] {
    const auto connection = Connect(node);
    Status status = connection ? use(**connection) : Status(std::unexpected(connection.error()));
    if (status) return status;
    connections_.erase(node);
    ThrowIfUnsupported(status.error());
    if (!std::exchange(complained_, true))
      Log(LogLevel::kWarn, status.error().detail, "org.apache.kafka.clients.NetworkClient");
    return status;
  };
  if (is_in_retry_ ? attempt() : client::Retry({call_time_}, attempt)) return;
  throw Failure::NoResponse("Timed out waiting for a node assignment. Call: " + CallName(request));
}

client::Route Cluster::To(std::int32_t node) {
  return client::Route([this, node](const client::Outgoing& request, const auto& decode) {
    WithConnection(node, request.api.request_name,
                   [&](auto& broker) { return broker.Exchange(request, decode); });
    return Status();
  });
}

Result<server::PeerConnection*> Cluster::Connect(std::int32_t node) {
  if (const auto known = connections_.find(node); known != connections_.end()) {
    return known->second.get();
  }
  std::vector<ServerAddress> addresses = bootstrap_;
  addresses.insert(addresses.end(), last_brokers_.begin(), last_brokers_.end());
  if (node != kAny) {
    const Node& broker = NodeOf(node);
    addresses = {{broker.host, broker.port}};
  }
  Result<ConnectionPtr> connection = Fail(Errc::kNotFound, "no address");
  for (const auto& [host, port] : addresses) {
    connection = connector_.Connect(host, port, request_time_);
    if (connection) return (connections_[node] = std::move(*connection)).get();
  }
  return std::unexpected(connection.error());
}

server::PeerConnection& Cluster::AwaitConnection(std::int32_t node) {
  WithConnection(node, ApiVersionsRequest::kName, [](auto&) { return Status(); });
  return *connections_.at(node);
}

bool Cluster::IsConnected(BrokerId node) const {
  const auto found = connections_.find(node.value());
  return node.value() != kAny && found != connections_.end() && !found->second->is_closed();
}

std::int32_t Cluster::LeaderOf(const gneiss::TopicPartition& tp) {
  using enum protocol::ErrorCode;
  client::TopicPtr topic = cache_.FindTopic(tp.topic);
  if (topic == nullptr || !IsConnected(topic->LeaderOf(tp.partition).id)) {
    for (const auto& listed : client::ReadTopics(Metadata(std::vector{tp.topic})))
      cache_.Update(listed);
    topic = cache_.FindTopic(tp.topic);
  }
  if (topic == nullptr) throw Failure::Of(ToWire(kUnknownTopicOrPartition));
  Check(ToWire(topic->error));
  const std::int32_t leader = topic->LeaderOf(tp.partition).id.value();
  if (leader >= 0) return leader;
  const bool exists = static_cast<std::size_t>(tp.partition.value()) < topic->leaders.size();
  throw Failure::Of(ToWire(exists ? kLeaderNotAvailable : kUnknownTopicOrPartition));
}

std::int32_t Cluster::CoordinatorOf(const client::FindCoordinator& key) {
  if (const auto known = cache_.CoordinatorOf(key); known && IsConnected(*known))
    return known->value();
  const auto found = Call(key);
  Check(found.error_code, found.error_message);
  cache_.Update(key, BrokerId(found.node_id));
  return found.node_id;
}

bool Cluster::Serves(std::int16_t api_key, std::int16_t version, std::int32_t node) {
  return server::LatestUsableVersion(VersionsOf(node), api_key, version, version).has_value();
}

MetadataResponse Cluster::Metadata(const std::optional<std::vector<std::string>>& topics) {
  MetadataResponse response = Call(client::Metadata{topics});
  nodes_.clear();
  last_brokers_.clear();
  for (const MetadataResponse::MetadataResponseBroker& broker : response.brokers) {
    nodes_.push_back({broker.node_id, broker.host, broker.port, broker.rack});
    last_brokers_.emplace_back(broker.host, broker.port);
  }
  return response;
}

void Cluster::CreateOnDemand(const std::string& topic) {
  Call(client::Metadata{.topics = std::vector{topic}, .allow_auto_topic_creation = true});
}

const std::vector<Node>& Cluster::Nodes() {
  if (nodes_.empty()) Metadata(std::vector<std::string>());
  return nodes_;
}

std::set<std::int32_t> Cluster::NodeIds() {
  std::set<std::int32_t> ids;
  for (const Node& node : Nodes()) ids.insert(node.id);
  return ids;
}

void Cluster::SetControllers(std::vector<Node> controllers) {
  for (const Node& node : controllers) {
    const std::pair address(node.host, node.port);
    if (address != bootstrap_.front()) bootstrap_.push_back(address);
  }
  nodes_ = std::move(controllers);
  is_of_controllers_ = true;
}

void Cluster::ForgetLeaders() {
  if (is_of_controllers_) {
    connections_.erase(kAny);
    std::ranges::rotate(bootstrap_, bootstrap_.begin() + 1);
  } else {
    nodes_.clear();
    cache_ = {};
  }
}

const Node& Cluster::NodeOf(std::int32_t id) {
  const std::vector<Node>& nodes = Nodes();
  const auto node = std::ranges::find(nodes, id, &Node::id);
  if (node == nodes.end()) {
    const std::int16_t code = protocol::ToWire(protocol::ErrorCode::kLeaderNotAvailable);
    if (id < 0) throw Failure::Of(code);
    throw Failure::Of(code, "There is no broker " + std::to_string(id) + " at present.");
  }
  return *node;
}

}  // namespace gneiss::tools
