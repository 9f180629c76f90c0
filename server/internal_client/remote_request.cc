// SPDX-License-Identifier: Apache-2.0
#include "server/internal_client/remote_request.h"

#include <algorithm>
#include <future>
#include <string>
#include <utility>

#include "server/cluster/member/envelope.h"
#include "server/cluster/member/peer_calls.h"
#include "server/net/client/api_versions.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::seconds kRemoteRequestTimeout{5};

// Both return the response with its header.

Result<SharedBytes> ExchangeInEnvelope(PeerConnection& connection, const AskingClient& client,
                                       wire::Writer request) {
  GNEISS_ASSIGN_OR_RETURN(const auto envelope, SealEnvelope(client, std::move(request)));
  GNEISS_ASSIGN_OR_RETURN(auto response, connection.Call<protocol::EnvelopeResponse>(envelope));
  if (response.error_code != 0 || !response.response_data) {
    return Fail(Errc::kUnsupportedVersion, "the forwarded request was rejected with error code " +
                                               std::to_string(response.error_code));
  }
  return std::move(*response.response_data);
}

Result<SharedBytes> ExchangeAsBroker(PeerConnection& connection, wire::Writer request) {
  wire::Writer frame;
  frame.WriteBytes(wire::Form::kClassic, SharedBytes::Own(request.TakeString()));
  GNEISS_RETURN_IF_ERROR(connection.RenewLogin());
  GNEISS_RETURN_IF_ERROR(connection.client().SendRaw(AsBytes(frame.TakeString())));
  return connection.client().ReceiveFrame();
}

Result<ResponseBody> ExchangeWithPeer(PeerConnection& connection, const RemoteRequest& remote) {
  const auto& [client, access, api, request] = remote;
  const bool has_envelope =
      !client.is_broker && connection.VersionOf<protocol::EnvelopeRequest>().has_value();
  if (!has_envelope && !client.is_broker && !access.has_all()) {
    return Fail(
        Errc::kUnsupportedVersion,
        "that broker cannot authorize forwarded requests; only super users can reach it from here");
  }
  const auto version =
      LatestUsableVersion(connection.versions().api_keys, request.api_key, api.served.min,
                          std::min(api.served.max, request.version_max));
  if (!version) {
    return Fail(Errc::kUnsupportedVersion, "that broker does not support " + std::string(api.name));
  }
  const wire::Form form = wire::FormOf(*version, api.first_flexible);
  const AskingClient sender{
      .principal = client.principal, .client_id = client.client_id, .host = client.host};
  wire::Writer out;
  BeginEnclosed(out, sender, request.api_key, *version, form);
  GNEISS_RETURN_IF_ERROR(request.encode(out, *version));
  connection.set_timeout(kRemoteRequestTimeout);
  GNEISS_ASSIGN_OR_RETURN(SharedBytes response,
                          has_envelope ? ExchangeInEnvelope(connection, sender, std::move(out))
                                       : ExchangeAsBroker(connection, std::move(out)));
  wire::Reader in(std::move(response));
  in.ReadInt32();  // the correlation id
  if (form == wire::Form::kCompact) in.SkipTags();
  return ResponseBody{.reader = std::move(in), .version = *version};
}

}  // namespace

Result<ResponseBody> SendToPeer(PeerCalls& peers, BrokerId to, const RemoteRequest& remote) {
  std::promise<Result<ResponseBody>> promise;
  std::future<Result<ResponseBody>> future = promise.get_future();
  peers.Enqueue(
      to, [&remote, done = std::move(promise)](Result<PeerConnection*> connection) mutable {
        if (!connection) {
          done.set_value(std::unexpected(connection.error()));
          return false;
        }
        Result<ResponseBody> body = ExchangeWithPeer(**connection, remote);
        const bool is_usable = body.has_value() || body.error().code == Errc::kUnsupportedVersion;
        done.set_value(std::move(body));
        return is_usable;
      });
  return future.get();
}

}  // namespace gneiss::server
