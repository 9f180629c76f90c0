// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/handshake_observer.h"

#include <re2/re2.h>
#include <utility>

#include "protocol/base/text.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/sasl_authenticate.h"
#include "protocol/messages/sasl_handshake.h"
#include "server/net/client/api_versions.h"
#include "server/proxy_server/own_frames.h"

namespace gneiss::server::proxy {
namespace {

constexpr std::size_t kObservedNameBytesMax = 255;

// Of RFC 5802's first message.
std::string ScramUserOf(std::string_view token) {
  const auto fields = Split(token, ',');
  if (fields.size() < 3 || !fields[2].starts_with("n=") || token.contains(",tokenauth=")) return "";
  std::string user(fields[2].substr(2));
  RE2::GlobalReplace(&user, "=2C", ",");
  RE2::GlobalReplace(&user, "=3D", "=");
  return user;
}

}  // namespace

void HandshakeObserver::OnRequest(protocol::ApiKey key, std::int16_t version,
                                  std::span<const std::byte> body) {
  if (is_authenticated_) return;  // a re-authentication cannot change the user
  wire::Reader in(body);
  if (key == protocol::ApiKey::kApiVersions) {
    const auto request = DecodeBody<protocol::ApiVersionsRequest>(in, version);
    if (request && !request->client_software_name.empty())
      software_ = {request->client_software_name, request->client_software_version};
  } else if (key == protocol::ApiKey::kSaslHandshake) {
    const auto request = DecodeBody<protocol::SaslHandshakeRequest>(in, version);
    mechanism_ = request ? request->mechanism.substr(0, kObservedNameBytesMax) : "unknown";
  } else {
    const auto request = DecodeBody<protocol::SaslAuthenticateRequest>(in, version);
    OnClientToken(request ? request->auth_bytes.text() : "");
  }
}

void HandshakeObserver::OnResponse(protocol::ApiKey key, std::int16_t version,
                                   std::span<const std::byte> body) {
  wire::Reader in(body);
  if (key == protocol::ApiKey::kApiVersions) {
    const auto versions = protocol::ApiVersionsResponse::Decode(in, version);
    const auto* const own =
        versions ? FindSupportedApi(versions->api_keys, std::to_underlying(key)) : nullptr;
    if (own != nullptr) api_versions_max_ = own->max_version;
  }
  if (key != protocol::ApiKey::kSaslAuthenticate) return;
  const auto response = DecodeBody<protocol::SaslAuthenticateResponse>(in, version);
  if (response && response->error_code == 0) OnServerToken(response->auth_bytes.text());
}

void HandshakeObserver::OnClientToken(std::string_view token) {
  if (std::exchange(has_token_, true)) return;
  if (mechanism_.starts_with("SCRAM-")) user_ = ScramUserOf(token);
  if (const auto fields = Split(token, '\0'); mechanism_ == "PLAIN" && fields.size() == 3)
    user_ = fields[1];
  user_ = user_.substr(0, kObservedNameBytesMax);
}

void HandshakeObserver::OnServerToken(std::string_view token) {
  if (mechanism_.starts_with("SCRAM-")) is_authenticated_ |= token.starts_with("v=");
  if (mechanism_ == "PLAIN" || mechanism_ == "OAUTHBEARER") is_authenticated_ |= token.empty();
  if (mechanism_ == "GSSAPI") is_authenticated_ |= token.empty() && has_challenge_;
  has_challenge_ |= !token.empty();
}

}  // namespace gneiss::server::proxy
