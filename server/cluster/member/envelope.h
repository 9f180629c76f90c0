// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <utility>

#include "protocol/base/result.h"
#include "protocol/frame.h"
#include "protocol/messages/envelope.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"
#include "server/cluster/controller/controller.h"

namespace gneiss::server {

// A client's request as a broker passes it on: the bytes that the client would have sent to the
// controller itself, and who he is.

// The header of a request from `client`; its body follows.
void BeginEnclosed(wire::Writer& out, const AskingClient& client, std::int16_t api_key,
                   std::int16_t version, wire::Form form);
// Errors: kInvalidArgument for an address that is none, and those of `enclosed`.
Result<protocol::EnvelopeRequest> SealEnvelope(const AskingClient& client, wire::Writer enclosed);

template <class Request>
Result<protocol::EnvelopeRequest> InEnvelope(const AskingClient& client, const Request& request,
                                             std::int16_t version) {
  wire::Writer enclosed;
  BeginEnclosed(enclosed, client, Request::kApiKey, version,
                wire::FormOf(version, Request::kFirstFlexible));
  GNEISS_RETURN_IF_ERROR(request.Encode(enclosed, version));
  return SealEnvelope(client, std::move(enclosed));
}

// The answer to the enclosed request.
template <class Response>
Result<Response> OpenEnvelope(const protocol::EnvelopeResponse& envelope, std::int16_t version) {
  if (!envelope.response_data) return Fail(Errc::kMalformed, "the envelope is empty");
  const wire::Form form = wire::FormOf(version, Response::kFirstFlexible);
  wire::Reader in(*envelope.response_data);
  in.ReadInt32();  // the correlation id
  if (protocol::ResponseHeaderVersionOf(Response::kApiKey, form) ==
      protocol::ResponseHeaderVersion::kV1) {
    in.SkipTags();
  }
  return Response::Decode(in, version);
}

}  // namespace gneiss::server
