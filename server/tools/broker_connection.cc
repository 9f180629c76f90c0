// SPDX-License-Identifier: Apache-2.0
#include "server/tools/broker_connection.h"

#include <algorithm>
#include <functional>
#include <optional>

#include <netdb.h>

#include "protocol/messages/sasl_authenticate.h"
#include "server/base/text.h"
#include "server/net/client/client_credentials.h"
#include "server/net/client/client_properties.h"
#include "server/tools/client_settings.h"
#include "server/tools/token_endpoint.h"

namespace gneiss::tools {

struct ClientSecurity {
  std::optional<server::ClientTls> tls;
  std::optional<server::SaslLogin> login;
};

namespace {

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

ServerAddress ParseServerAddress(std::string_view url) {
  std::string_view address = url;
  const std::size_t scheme = url.find("://");
  if (scheme != url.npos && server::IsHost(url.substr(0, scheme)))
    address.remove_prefix(scheme + 3);
  const std::size_t colon = address.rfind(':');
  const std::string_view digits = colon == address.npos ? "" : address.substr(colon + 1);
  std::string_view host = address.substr(0, colon);
  if (host.starts_with('[')) host.remove_prefix(1);
  if (host.ends_with(']')) host.remove_suffix(1);
  if (!server::IsHost(host) || digits.empty() ||
      digits.find_first_not_of("0123456789") != digits.npos) {
    throw InvalidClientConfig("Invalid url in bootstrap.servers: " + std::string(url));
  }
  const auto port = server::ParseNumber<std::uint16_t>(digits);
  if (!port) throw InvalidClientConfig("Invalid port in bootstrap.servers: " + std::string(url));
  return {std::string(host.empty() ? "localhost" : host), *port};
}

bool IsResolvable(const ServerAddress& address) {
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.first.c_str(), nullptr, nullptr, &found) != 0) return false;
  ::freeaddrinfo(found);
  return true;
}

Failure NoResolvableServers() {
  return InvalidClientConfig("No resolvable bootstrap urls given in bootstrap.servers");
}

std::string EffectiveClientId(const ClientConfig& config) {
  if (std::string id = config.String("client.id"); !id.empty()) return id;
  if (config.kind() == ClientKind::kAdmin) return "adminclient-1";
  if (config.kind() == ClientKind::kProducer) {
    return "producer-" + config.Find("transactional.id").value_or("1");
  }
  return "consumer-" + config.Find("group.id").value_or("null") + "-" +
         config.Find("group.instance.id").value_or("1");
}

ClientSecurity ReadClientSecurity(const ClientConfig& config) {
  Settings settings = config.given();
  // Only the producer and the consumer accept this librdkafka setting.
  if (config.kind() == ClientKind::kAdmin) settings.erase("enable.ssl.certificate.verification");
  const server::SecurityProtocol used = ValueOrThrow(server::ReadClientProtocol(settings));
  ClientSecurity security;
  if (UsesTls(used)) security.tls = ValueOrThrow(server::ReadClientTls(settings));
  if (UsesSasl(used)) {
    const auto http = std::bind_front(MakeHttpTokenRetriever, std::cref(config));
    security.login = ValueOrThrow(server::ReadClientCredentials(settings, http));
  }
  return security;
}

Failure SslHandshakeFailure(const std::string& reason) {
  return KafkaError("SslAuthenticationException", "SSL handshake failed: " + reason);
}

}  // namespace

bool IsAuthenticationFailure(const Failure& failure) {
  using protocol::ErrorCode;
  return failure.java_class().ends_with("AuthenticationException") ||
         failure.code() == ErrorCode::kSaslAuthenticationFailed ||
         failure.code() == ErrorCode::kUnsupportedSaslMechanism ||
         failure.code() == ErrorCode::kIllegalSaslState;
}

Failure ClientConstructionFailure(ClientKind kind, const Failure& cause) {
  const char* message = "Failed to create new KafkaAdminClient";
  if (kind == ClientKind::kProducer) message = "Failed to construct kafka producer";
  if (kind == ClientKind::kConsumer) message = "Failed to construct kafka consumer";
  return Failure("org.apache.kafka.common.KafkaException", message).CausedBy(cause);
}

std::vector<ServerAddress> ParseServers(std::string_view text) {
  std::vector<ServerAddress> servers;
  for (const std::string_view url : server::SplitList(text)) {
    if (!url.empty()) servers.push_back(ParseServerAddress(url));
  }
  if (servers.empty()) throw NoResolvableServers();
  return servers;
}

std::int16_t BrokerConnection::ChooseVersion(std::int16_t api_key, std::int16_t min,
                                             std::int16_t max, std::string_view name) const {
  if (const auto version = server::LatestUsableVersion(versions_, api_key, min, max))
    return *version;
  std::string refusal = "The node does not support " + KeyName(name);
  if (const auto* const api = server::FindSupportedApi(versions_, api_key)) {
    const auto range = [](std::int16_t first, std::int16_t last) {
      return "[" + std::to_string(first) + "," + std::to_string(last) + "].";
    };
    refusal += " with version in range " + range(min, max) + " The supported range is " +
               range(api->min_version, api->max_version);
  }
  throw KafkaError("UnsupportedVersionException", refusal);
}

Status BrokerConnection::Handshake(const std::string& host) {
  if (const auto& tls = security_->tls) {
    const auto begun = server::BeginTls(client_, tls->context, host, tls->host_check);
    if (!begun && begun.error().code == Errc::kMalformed) {
      throw SslHandshakeFailure(begun.error().detail);
    }
    if (!begun) return std::unexpected(begun.error());
    tls_session_ = *begun;
  }
  // Every broker serves version 0.
  auto response = client_.Call<protocol::ApiVersionsRequest, protocol::ApiVersionsResponse>({}, 0);
  if (!response && server::IsTlsAlert(response.error())) {
    throw SslHandshakeFailure("the broker requires a client certificate that it trusts");
  }
  if (!response) return std::unexpected(response.error());
  Check(response->error_code);
  versions_ = std::move(response->api_keys);
  return Authenticate();
}

bool BrokerConnection::HasBufferedInput() const {
  return tls_session_ != nullptr && server::HasBufferedInput(*tls_session_);
}

Status BrokerConnection::Authenticate() {
  const std::optional<server::SaslLogin>& login = security_->login;
  if (!login) return {};
  const auto begin = std::chrono::steady_clock::now();
  const std::int16_t version = VersionOf<protocol::SaslAuthenticateRequest>(1);
  GNEISS_ASSIGN_OR_RETURN(const server::LoginAnswer response,
                          server::LogIn(client_, *login, version));
  Check(ToWire(response.code), response.message);
  const std::chrono::milliseconds delay = server::ReauthenticationDelay(response.lifetime);
  reauthenticate_at_ =
      delay.count() > 0 ? begin + delay : std::chrono::steady_clock::time_point::max();
  return {};
}

bool BrokerConnection::IsReauthenticationDue() const {
  return std::chrono::steady_clock::now() >= reauthenticate_at_;
}

Status BrokerConnection::ReauthenticateIfDue() {
  return IsReauthenticationDue() ? Authenticate() : Status();
}

Connector::Connector(const ClientConfig& config)
    : client_id_(EffectiveClientId(config)),
      setup_timeout_(config.Millis("socket.connection.setup.timeout.ms")),
      request_timeout_(config.Millis("request.timeout.ms")) {
  try {
    bootstrap_servers_ = ParseServers(config.String("bootstrap.servers"));
    if (config.Long("bootstrap.resolve.timeout.ms") == 0 &&
        std::ranges::none_of(bootstrap_servers_, IsResolvable)) {
      throw NoResolvableServers();
    }
    security_ = std::make_shared<const ClientSecurity>(ReadClientSecurity(config));
  } catch (const Failure& cause) {
    throw ClientConstructionFailure(config.kind(), cause);
  }
}

Result<BrokerConnection> Connector::Connect(const std::string& host, std::int32_t port,
                                            std::chrono::milliseconds wait_max) const {
  const std::string subject = "Connection to " + host + ":" + std::to_string(port);
  Result<server::BlockingClient> client = server::BlockingClient::Connect(
      host, static_cast<std::uint16_t>(port), std::min(setup_timeout_, wait_max));
  if (!client) {
    return Fail(client.error().code,
                subject + " could not be established: " + client.error().detail);
  }
  client->set_client_id(client_id_);
  client->set_timeout(std::min(request_timeout_, wait_max));
  BrokerConnection connection(std::move(*client), security_);
  if (const Status ready = connection.Handshake(host); !ready) {
    return Fail(ready.error().code,
                subject + " terminated during the handshake: " + ready.error().detail +
                    ". Check that security.protocol matches the listener.");
  }
  connection.client().set_timeout(request_timeout_);
  return connection;
}

}  // namespace gneiss::tools
