// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "protocol/frame.h"
#include "server/proxy_server/own_responses.h"

namespace gneiss::server::proxy {

// `in` is behind the client id of a request, or the correlation id of a response.
template <class Message>
Result<Message> DecodeBody(wire::Reader& in, std::int16_t version) {
  if (version >= Message::kFirstFlexible) in.SkipTags();
  return Message::Decode(in, version);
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

}  // namespace gneiss::server::proxy
