// SPDX-License-Identifier: Apache-2.0
#include <cstddef>
#include <string>
#include <string_view>

#include <glog/logging.h>

#include "server/proxy_server/error_responses.h"
#include "server/proxy_server/own_responses.h"
#include "server/proxy_server/testing/driven_session.h"

namespace gneiss::server::proxy {
namespace {

// The input is the length of a request, that request, and its response, both without their sizes.
void Relay(std::string_view input) {
  if (input.empty() || input.size() > RelaySession::kSmallResponseBytes) return;
  const std::string_view request = input.substr(1, static_cast<unsigned char>(input[0]));
  const std::string_view response = input.substr(1 + request.size());
  (void)Respond(AsBytes(request), nullptr);
  (void)RespondWithError(AsBytes(request), protocol::ErrorCode::kRequestTimedOut);
  const auto in_pieces = [&](std::size_t piece) -> Result<std::string> {
    DrivenSession relay;
    relay.piece = piece;
    GNEISS_ASSIGN_OR_RETURN(const std::string sent, relay.Request(Framed(request)));
    CHECK(sent == Framed(request));
    GNEISS_ASSIGN_OR_RETURN(std::string returned, relay.Respond(Framed(response)));
    CHECK(returned.empty() || returned == Framed(returned.substr(4))) << "it is one whole frame";
    return returned;
  };
  CHECK(in_pieces(3).value_or("") == in_pieces(SIZE_MAX).value_or(""));
  const auto advertise = [](BrokerId, const HostPort&) { return HostPort{"proxy", 1}; };
  for (const auto at : {wire::FieldRole::kEndpoints, wire::FieldRole::kTaggedEndpoints}) {
    const auto tail = RewriteTail(at, AsBytes(response), TailSize::kUnchanged, advertise);
    CHECK(!tail || tail->size() == response.size());
  }
}

}  // namespace
}  // namespace gneiss::server::proxy

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gneiss::server::proxy::Relay({reinterpret_cast<const char*>(data), size});
  return 0;
}
