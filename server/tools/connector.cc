// SPDX-License-Identifier: Apache-2.0
#include "server/tools/connector.h"

#include <algorithm>
#include <functional>
#include <optional>

#include <netdb.h>

#include "server/base/text.h"
#include "server/net/client/client_credentials.h"
#include "server/net/client/client_properties.h"
#include "server/net/client/credential_source.h"
#include "server/tools/client_settings.h"
#include "server/tools/text.h"

namespace gneiss::tools {

namespace {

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

void WarnOfToken(const std::string& warning) {
  Log(LogLevel::kWarn, warning,
      "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule");
}

server::SecureConnection ReadClientSecurity(const ClientConfig& config) {
  Settings settings = config.given();
  // Only the producer and the consumer accept this librdkafka setting.
  if (config.kind() == ClientKind::kAdmin) settings.erase("enable.ssl.certificate.verification");
  const server::SecurityProtocol used = ValueOrThrow(server::ReadClientProtocol(settings));
  server::CredentialSource source{.name = "", .protocol = used, .negotiates_sasl_version = true};
  source.on_refusal = [](const auto& answer) { Check(ToWire(answer.code), answer.message); };
  if (UsesTls(used))
    source.read_tls = [tls = ValueOrThrow(server::ReadClientTls(settings))] { return tls; };
  if (UsesSasl(used)) {
    auto login = ValueOrThrow(server::ReadClientCredentials(settings, WarnOfToken));
    if (login.bearer_message) ValueOrThrow(login.bearer_message());  // as early as Java's clients
    source.read_login = [login] { return login; };
  }
  return ValueOrThrow(server::SecureConnectionOf(std::move(source)));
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

void ThrowIfUnsupported(const Error& error) {
  if (error.code == Errc::kInvalidArgument || error.code == Errc::kUnsupportedVersion) {
    throw KafkaError("UnsupportedVersionException", error.detail);
  }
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
    secure_ = ReadClientSecurity(config);
  } catch (const Failure& cause) {
    throw ClientConstructionFailure(config.kind(), cause);
  }
}

Result<ConnectionPtr> Connector::Connect(const std::string& host, std::int32_t port,
                                         std::chrono::milliseconds wait_max) const {
  const std::string subject = "Connection to " + host + ":" + std::to_string(port);
  Result<server::BlockingClient> client = server::BlockingClient::Connect(
      host, static_cast<std::uint16_t>(port), std::min(setup_timeout_, wait_max));
  if (!client) {
    return Fail(client.error().code,
                subject + " could not be established: " + client.error().detail);
  }
  const server::PeerOptions options{.client_id = client_id_,
                                    .timeout = std::min(request_timeout_, wait_max),
                                    .secure = secure_,
                                    .handshake_version = handshake_version_};
  auto connection = server::PeerConnection::Handshake(
      std::move(*client), {host, static_cast<std::uint16_t>(port)}, options);
  if (connection) {
    (*connection)->set_timeout(request_timeout_);
    return connection;
  }
  Error& error = connection.error();
  if (server::IsTlsRefusal(error)) throw SslHandshakeFailure(error.detail);
  if (server::IsTlsAlert(error))
    throw SslHandshakeFailure("the broker requires a client certificate that it trusts");
  ThrowIfUnsupported(error);
  error.detail = subject + " terminated during the handshake: " + error.detail +
                 ". Check that security.protocol matches the listener.";
  return connection;
}

}  // namespace gneiss::tools
