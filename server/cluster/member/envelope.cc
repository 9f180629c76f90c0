// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/envelope.h"

#include <span>
#include <string>

#include <boost/asio/ip/address.hpp>

#include "protocol/messages/data/default_principal_data.h"

namespace gneiss::server {
namespace {

constexpr std::int16_t kPrincipalVersion = 0;

// As Kafka's own principal builder writes it: a version, and what it has.
Result<SharedBytes> PrincipalBytes(const Principal& principal) {
  protocol::DefaultPrincipalData data;
  data.type = principal.type;
  data.name = principal.name;
  wire::Writer out;
  out.WriteInt16(kPrincipalVersion);
  GNEISS_RETURN_IF_ERROR(data.Encode(out, kPrincipalVersion));
  return SharedBytes::Own(out.TakeString());
}

// 4 or 16 bytes.
Result<SharedBytes> AddressBytes(const std::string& host) {
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(host, error);
  if (error) return Fail(Errc::kInvalidArgument, "\"" + host + "\" is not a valid address");
  if (address.is_v4()) {
    const auto bytes = address.to_v4().to_bytes();
    return SharedBytes::CopyOf(std::as_bytes(std::span(bytes)));
  }
  const auto bytes = address.to_v6().to_bytes();
  return SharedBytes::CopyOf(std::as_bytes(std::span(bytes)));
}

}  // namespace

void BeginEnclosed(wire::Writer& out, const AskingClient& client, std::int16_t api_key,
                   std::int16_t version, wire::Form form) {
  out.WriteInt16(api_key);
  out.WriteInt16(version);
  out.WriteInt32(0);  // the correlation id: there is one answer
  out.WriteString(wire::Form::kClassic, client.client_id);
  if (form == wire::Form::kCompact) out.WriteUnsignedVarint(0);  // no tags
}

Result<protocol::EnvelopeRequest> SealEnvelope(const AskingClient& client, wire::Writer enclosed) {
  GNEISS_RETURN_IF_ERROR(enclosed.status());
  protocol::EnvelopeRequest envelope;
  envelope.request_data = SharedBytes::Own(enclosed.TakeString());
  GNEISS_ASSIGN_OR_RETURN(envelope.request_principal, PrincipalBytes(client.principal));
  GNEISS_ASSIGN_OR_RETURN(envelope.client_host_address, AddressBytes(client.host));
  return envelope;
}

}  // namespace gneiss::server
