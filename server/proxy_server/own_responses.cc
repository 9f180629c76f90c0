// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/own_responses.h"

#include <cstdint>
#include <string_view>
#include <utility>

#include "protocol/frame.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/sasl_authenticate.h"
#include "protocol/messages/sasl_handshake.h"

namespace gneiss::server::proxy {
namespace {

using protocol::ErrorCode;

template <class Request>
Result<Request> DecodeBody(wire::Reader& in, std::int16_t version) {
  if (version >= Request::kFirstFlexible) in.SkipTags();
  return Request::Decode(in, version);
}

template <class Response>
Result<OwnResponse> FrameOf(const protocol::FrameHeader& header, const Response& response,
                            std::string refusal = "") {
  wire::Writer out;
  const wire::Form form = wire::FormOf(header.api_version, Response::kFirstFlexible);
  protocol::BeginResponse(out, header.correlation_id,
                          protocol::ResponseHeaderVersionOf(header.api_key, form));
  GNEISS_RETURN_IF_ERROR(response.Encode(out, header.api_version));
  GNEISS_RETURN_IF_ERROR(protocol::EndResponse(out));
  return OwnResponse{out.TakeString(), std::move(refusal)};
}

Result<OwnResponse> RefuseVersion(protocol::FrameHeader header) {
  using Response = protocol::ApiVersionsResponse;
  Response response;
  response.error_code = ToWire(ErrorCode::kUnsupportedVersion);
  response.api_keys = {{Response::kApiKey, Response::kMinVersion, Response::kMaxVersion}};
  header.api_version = 0;
  return FrameOf(header, response);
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
  wire::Reader in(request);
  GNEISS_ASSIGN_OR_RETURN(const protocol::FrameHeader header, protocol::ReadFrameHeader(in));
  if (header.api_key == protocol::ApiVersionsRequest::kApiKey) return RefuseVersion(header);
  if (header.api_key == protocol::SaslHandshakeRequest::kApiKey)
    return ChooseMechanism(header, in, sasl);
  return CheckToken(header, in, sasl);
}

}  // namespace gneiss::server::proxy
