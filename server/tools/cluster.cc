// SPDX-License-Identifier: Apache-2.0
#include "server/tools/cluster.h"

#include <thread>

#include "protocol/messages/api_versions.h"
#include "server/config/properties_file.h"
#include "server/net/client/client_properties.h"
#include "server/tools/client_settings.h"
#include "server/tools/options.h"
#include "server/tools/properties.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

using protocol::ApiVersionsRequest;
using protocol::ApiVersionsResponse;
using protocol::MetadataRequest;
using protocol::MetadataResponse;

// Java's defaults.
constexpr std::chrono::milliseconds kCallTime{60'000};
constexpr std::chrono::milliseconds kRequestTime{30'000};
constexpr std::chrono::milliseconds kPauseMax{1'000};

std::chrono::milliseconds TimeSetting(const Settings& settings, const std::string& name,
                                      std::chrono::milliseconds fallback) {
  const auto found = settings.find(name);
  if (found == settings.end()) return fallback;
  const std::optional<std::int64_t> ms = ParseLong(TrimWhitespace(found->second));
  if (!ms || *ms < 0) {
    throw Failure("org.apache.kafka.common.config.ConfigException",
                  "Invalid value " + found->second + " for configuration " + name);
  }
  return std::chrono::milliseconds(*ms);
}

// This and the next turn the client library's errors into the exceptions of Java's tools.
void BeginTlsOrThrow(server::BlockingClient& client, const std::string& host,
                     const Settings& settings) {
  const server::ClientTls tls = ValueOrThrow(server::ReadClientTls(settings));
  const Status begun = server::BeginTls(client, tls.context, host, tls.host_check);
  if (begun) return;
  if (begun.error().code == Errc::kTimedOut) throw TimedOut(begun.error().detail);
  throw KafkaError("SslAuthenticationException", "SSL handshake failed: " + begun.error().detail);
}

// Returns connection errors, which are retriable.
Status AuthenticateOrThrow(server::BlockingClient& client, const Settings& settings) {
  const server::SaslLogin login = ValueOrThrow(server::ReadClientCredentials(settings));
  if (login.mechanism != "PLAIN" && !server::ScramHashOf(login.mechanism)) {
    throw KafkaError("SaslAuthenticationException",
                     "sasl.mechanism=" + login.mechanism +
                         ": this tool supports PLAIN, SCRAM-SHA-256 and SCRAM-SHA-512");
  }
  GNEISS_ASSIGN_OR_RETURN(const server::LoginAnswer response, server::LogIn(client, login));
  Check(ToWire(response.code), response.message);
  return {};
}

// "createTopics" for a CreateTopicsRequest, which is what Java calls the call.
std::string CallName(std::string_view request) {
  request.remove_suffix(std::string_view("Request").size());
  if (request == "Metadata") return "listTopics";
  return LowerCase(request.substr(0, 1)) + std::string(request.substr(1));
}

// CREATE_TOPICS for a CreateTopicsRequest, which is what Java calls the API.
std::string KeyName(std::string_view request) {
  request.remove_suffix(std::string_view("Request").size());
  std::string name;
  for (const char c : request) {
    if (c >= 'A' && c <= 'Z' && !name.empty()) name += '_';
    name += c;
  }
  return UpperCase(name);
}

}  // namespace

std::string Node::ToString() const {
  return host + ":" + std::to_string(port) + " (id: " + std::to_string(id) +
         " rack: " + rack.value_or("null") + " isFenced: " + (fenced ? "true" : "false") + ")";
}

std::vector<std::pair<std::string, std::int32_t>> ParseServers(std::string_view text) {
  std::vector<std::pair<std::string, std::int32_t>> servers;
  for (const std::string_view part : Split(text, ',')) {
    std::string_view address = TrimWhitespace(part);
    if (address.empty()) continue;
    if (const std::size_t scheme = address.find("://"); scheme != std::string_view::npos) {
      address.remove_prefix(scheme + 3);
    }
    const std::size_t colon = address.rfind(':');
    const std::optional<std::int32_t> port =
        colon == std::string_view::npos ? std::nullopt : ParseInt(address.substr(colon + 1));
    if (!port || colon == 0 || *port <= 0 || *port > 65535) {
      throw Failure("org.apache.kafka.common.config.ConfigException",
                    "Invalid url in bootstrap.servers: " + std::string(part));
    }
    std::string_view host = address.substr(0, colon);
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    servers.emplace_back(host, *port);
  }
  if (servers.empty()) {
    throw Failure("org.apache.kafka.common.config.ConfigException",
                  "No resolvable bootstrap urls given in bootstrap.servers");
  }
  return servers;
}

Settings ReadSettings(const std::optional<std::string>& path) {
  if (!path) return {};
  Result<Settings> settings = server::ReadPropertiesFile(*path);
  if (!settings) throw Failure("java.nio.file.NoSuchFileException", settings.error().detail);
  return std::move(*settings);
}

Cluster::Cluster(const std::string& bootstrap_servers, const Settings& settings)
    : settings_(ResolveClientSettings(settings)),
      bootstrap_(ParseServers(bootstrap_servers)),
      call_time_(TimeSetting(settings_, "default.api.timeout.ms", kCallTime)),
      request_time_(TimeSetting(settings_, "request.timeout.ms", kRequestTime)) {}

bool Cluster::Wait(Patience& patience) {
  if (std::chrono::steady_clock::now() + patience.pause > patience.end) return false;
  std::this_thread::sleep_for(patience.pause);
  patience.pause = std::min(patience.pause * 2, kPauseMax);
  return true;
}

void Cluster::WaitOrGiveUp(Patience& patience, const Error& error, std::string_view request) {
  if (error.code == Errc::kInvalidArgument || error.code == Errc::kUnsupportedVersion) {
    throw KafkaError("UnsupportedVersionException", error.detail);  // no other try would change it
  }
  if (!complained_) {
    complained_ = true;
    Log(LogLevel::kWarn, error.detail, "org.apache.kafka.clients.NetworkClient");
  }
  if (Wait(patience)) return;
  throw TimedOut("Timed out waiting for a node assignment. Call: " + CallName(request));
}

Result<Cluster::Connection> Cluster::ConnectTo(const std::string& host, std::int32_t port) {
  const server::SecurityProtocol security = ValueOrThrow(server::ReadClientProtocol(settings_));
  const std::string address = host + ":" + std::to_string(port);
  Result<server::BlockingClient> client =
      server::BlockingClient::Connect(host, static_cast<std::uint16_t>(port), request_time_);
  if (!client) {
    return Fail(client.error().code,
                "Connection to " + address + " could not be established: " + client.error().detail);
  }
  if (UsesTls(security)) BeginTlsOrThrow(*client, host, settings_);
  client->set_client_id(ValueOf(settings_, "client.id", "adminclient-1"));
  // Version 0 is served by all, and has what is needed here.
  auto versions = client->Call<ApiVersionsRequest, ApiVersionsResponse>({}, 0);
  if (!versions) {
    return Fail(versions.error().code, address + ": " + versions.error().detail);
  }
  Check(versions->error_code);
  if (UsesSasl(security)) GNEISS_RETURN_IF_ERROR(AuthenticateOrThrow(*client, settings_));
  return Connection{std::move(*client), std::move(versions->api_keys)};
}

Result<Cluster::Connection*> Cluster::Connect(std::int32_t node) {
  if (const auto known = connections_.find(node); known != connections_.end()) {
    return &known->second;
  }
  std::vector<std::pair<std::string, std::int32_t>> addresses = bootstrap_;
  if (node != kAny) {
    const Node& broker = NodeOf(node);
    addresses = {{broker.host, broker.port}};
  }
  Result<Connection> connection = Fail(Errc::kNotFound, "no address");
  for (const auto& [host, port] : addresses) {
    connection = ConnectTo(host, port);
    if (connection) return &connections_.emplace(node, std::move(*connection)).first->second;
  }
  return std::unexpected(connection.error());
}

std::int16_t Cluster::ChooseVersion(const std::vector<Versions>& served, std::int16_t api_key,
                                    std::int16_t min, std::int16_t max, std::string_view name) {
  if (const auto version = server::LatestUsableVersion(served, api_key, min, max)) return *version;
  std::string refusal = "The node does not support " + KeyName(name);
  if (const Versions* const api = server::FindSupportedApi(served, api_key)) {
    const auto range = [](std::int16_t first, std::int16_t last) {
      return "[" + std::to_string(first) + "," + std::to_string(last) + "].";
    };
    refusal += " with version in range " + range(min, max) + " The supported range is " +
               range(api->min_version, api->max_version);
  }
  throw KafkaError("UnsupportedVersionException", refusal);
}

std::vector<Cluster::Versions> Cluster::VersionsOf(std::int32_t node) {
  Patience patience = NewPatience();
  while (true) {
    const Result<Connection*> connection = Connect(node);
    if (connection) return (*connection)->versions;
    WaitOrGiveUp(patience, connection.error(), ApiVersionsRequest::kName);
  }
}

bool Cluster::Serves(std::int16_t api_key, std::int16_t version) {
  return server::LatestUsableVersion(VersionsOf(kAny), api_key, version, version).has_value();
}

MetadataResponse Cluster::Metadata(const std::optional<std::vector<std::string>>& topics) {
  MetadataRequest request;
  request.allow_auto_topic_creation = false;
  if (topics) {
    for (const std::string& name : *topics)
      request.topics->push_back({.topic_id = {}, .name = name});
  } else {
    request.topics.reset();
  }
  MetadataResponse response = Ask<MetadataResponse>(request);
  nodes_.clear();
  for (const MetadataResponse::MetadataResponseBroker& broker : response.brokers) {
    nodes_.push_back({broker.node_id, broker.host, broker.port, broker.rack});
  }
  return response;
}

void Cluster::CreateOnDemand(const std::string& topic) {
  MetadataRequest request;
  request.allow_auto_topic_creation = true;
  request.topics->push_back({.topic_id = {}, .name = topic});
  Ask<MetadataResponse>(request);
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
