// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/common/serve_envelope.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "protocol/messages/data/default_principal_data.h"
#include "server/base/address_text.h"
#include "server/base/error_mapping.h"
#include "server/handlers/common/forwarded_request.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/access_of.h"

namespace gneiss::server {
namespace {

protocol::EnvelopeResponse EnvelopeError(ErrorCode code) {
  protocol::EnvelopeResponse response;
  response.error_code = ToWire(code);
  return response;
}

Result<protocol::DefaultPrincipalData> DecodePrincipal(const std::optional<SharedBytes>& bytes) {
  wire::Reader in(bytes.value_or(SharedBytes()));
  const std::int16_t version = in.ReadInt16();
  if (!in.status() || version != 0) return Fail(Errc::kMalformed, "unknown version");
  return protocol::DefaultPrincipalData::Decode(in, version);
}

template <class Address>
std::optional<asio::ip::address> DecodeAddressAs(const SharedBytes& bytes) {
  typename Address::bytes_type raw{};
  if (bytes.size() != raw.size()) return std::nullopt;
  std::ranges::transform(bytes.text(), raw.begin(),
                         [](char byte) { return static_cast<unsigned char>(byte); });
  return asio::ip::address(Address(raw));
}

// `in` is behind the client id.
asio::awaitable<protocol::EnvelopeResponse> ServeForwarded(ForwardedRequest& forwarded,
                                                           const protocol::FrameHeader& header,
                                                           wire::Reader in,
                                                           const EnvelopeRules& rules) {
  const ServedApi* const api = FindApi(rules.apis, header.api_key);
  if (api == nullptr || std::ranges::count(rules.forwardable, api->key) == 0)
    co_return EnvelopeError(ErrorCode::kInvalidRequest);
  const wire::Form form = wire::FormOf(header.api_version, api->first_flexible);
  if (!api->served.Contains(header.api_version) ||
      (form == wire::Form::kCompact && !protocol::SkipHeaderTags(in))) {
    co_return EnvelopeError(ErrorCode::kUnsupportedVersion);
  }
  if (rules.is_standby) co_return EnvelopeError(ErrorCode::kNotController);
  wire::Writer out;
  out.WriteInt32(header.correlation_id);
  if (form == wire::Form::kCompact) out.WriteUnsignedVarint(0);  // no tagged fields
  const Status served = co_await api->serve(forwarded, std::move(in), out);
  if (forwarded.envelope_error() != ErrorCode::kNone)
    co_return EnvelopeError(forwarded.envelope_error());
  if (!served) co_return EnvelopeError(ErrorCode::kUnsupportedVersion);  // as Kafka does
  protocol::EnvelopeResponse response;
  response.response_data = SharedBytes::Own(out.TakeString());
  co_return response;
}

}  // namespace

asio::awaitable<protocol::EnvelopeResponse> ServeEnvelope(RequestContext& ctx,
                                                          protocol::EnvelopeRequest request,
                                                          EnvelopeRules rules) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kClusterAction))
    co_return UnauthorizedForCluster<protocol::EnvelopeResponse>();
  const auto principal = DecodePrincipal(request.request_principal);
  if (!principal) co_return EnvelopeError(ErrorCode::kPrincipalDeserializationFailure);
  auto address = DecodeAddressAs<asio::ip::address_v4>(request.client_host_address);
  if (!address) address = DecodeAddressAs<asio::ip::address_v6>(request.client_host_address);
  if (!address) co_return EnvelopeError(ErrorCode::kInvalidRequest);
  wire::Reader in(std::move(request.request_data));
  const Result<protocol::FrameHeader> header = protocol::ReadFrameHeader(in);
  if (!header) co_return EnvelopeError(ErrorCode::kUnsupportedVersion);

  ConnectionInfo client = ctx.connection();
  client.principal = {.type = principal->type, .name = principal->name};
  client.client_host = JavaAddress(Unmapped(*address));
  client.client_port = 0;
  ForwardedRequest forwarded(ctx, *header, std::move(client),
                             principal->token_authenticated ? RequestOrigin::kForwardedForToken
                                                            : RequestOrigin::kForwarded);
  co_return co_await ServeForwarded(forwarded, *header, std::move(in), rules);
}

}  // namespace gneiss::server
