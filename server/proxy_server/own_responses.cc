// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/own_responses.h"

#include <cstdint>
#include <string_view>
#include <utility>

#include "protocol/frame.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/sasl_authenticate.h"
#include "protocol/messages/sasl_handshake.h"
#include "server/proxy_server/own_frames.h"

namespace gneiss::server::proxy {
namespace {

using protocol::ErrorCode;

Result<OwnResponse> RefuseVersion(std::int32_t correlation_id) {
  using Response = protocol::ApiVersionsResponse;
  Response response;
  response.error_code = ToWire(ErrorCode::kUnsupportedVersion);
  response.api_keys = {{Response::kApiKey, Response::kMinVersion, Response::kMaxVersion}};
  return FrameOf({Response::kApiKey, 0, correlation_id, std::nullopt}, response);
}

Result<OwnResponse> ChooseMechanism(const protocol::FrameHeader& header, wire::Reader& in,
                                    SaslSession* sasl) {
  GNEISS_ASSIGN_OR_RETURN(const auto request,
                          DecodeBody<protocol::SaslHandshakeRequest>(in, header.api_version));
  if (sasl == nullptr) {
    return FrameOf(header,
                   protocol::SaslHandshakeResponse{ToWire(ErrorCode::kIllegalSaslState), {}},
                   "it uses SASL, but this listener has none, and the proxy authenticates with "
                   "upstream.sasl.*");
  }
  if (!sasl->is_unknown() && sasl->current_settings()) {
    auto settings = sasl->current_settings()();
    if (settings == nullptr)
      return OwnResponse{"", "its listener no longer accepts authentication"};
    sasl->UseSettings(std::move(settings));
  }
  SaslSession::Choice choice = sasl->Choose(request.mechanism, header.api_version);
  return FrameOf(
      header, protocol::SaslHandshakeResponse{ToWire(choice.error), std::move(choice.mechanisms)},
      sasl->has_failed() ? "its SASL mechanism is not accepted" : "");
}

Result<OwnResponse> CheckToken(const protocol::FrameHeader& header, wire::Reader& in,
                               SaslSession* sasl) {
  GNEISS_ASSIGN_OR_RETURN(const auto request,
                          DecodeBody<protocol::SaslAuthenticateRequest>(in, header.api_version));
  if (sasl == nullptr)
    return OwnResponse{"", "it sent SaslAuthenticate to a listener without SASL"};
  const SaslSession::Progress progress = sasl->Authenticate(request.auth_bytes.text());
  if (progress.error == ErrorCode::kNetworkException)
    return OwnResponse{"", "SASL authentication has to be repeated: " + progress.message};
  return FrameOf(header,
                 protocol::SaslAuthenticateResponse{ToWire(progress.error), progress.message,
                                                    SharedBytes::CopyOf(progress.token),
                                                    progress.lifetime.count()},
                 sasl->has_failed() ? "SASL authentication failed: " + progress.message : "");
}

OwnResponse CheckBareToken(std::string_view token, SaslSession& sasl) {
  const SaslSession::Progress progress = sasl.Authenticate(token);
  if (progress.error != ErrorCode::kNone)
    return {"", "SASL authentication failed: " + progress.message};
  if (sasl.omits_bare_response()) return {};
  wire::Writer out;
  out.WriteBytes(wire::Form::kClassic, SharedBytes::CopyOf(progress.token));
  return {out.TakeString()};
}

}  // namespace

Result<OwnResponse> Respond(std::span<const std::byte> request, SaslSession* sasl) {
  if (sasl != nullptr && sasl->expects_bare_token()) return CheckBareToken(AsText(request), *sasl);
  // The rest of a newer header may have any form.
  if (wire::Reader start(request); start.ReadInt16() == protocol::ApiVersionsRequest::kApiKey) {
    start.ReadInt16();
    return RefuseVersion(start.ReadInt32());
  }
  wire::Reader in(request);
  GNEISS_ASSIGN_OR_RETURN(const protocol::FrameHeader header, protocol::ReadFrameHeader(in));
  if (header.api_key == protocol::SaslHandshakeRequest::kApiKey)
    return ChooseMechanism(header, in, sasl);
  return CheckToken(header, in, sasl);
}

}  // namespace gneiss::server::proxy
