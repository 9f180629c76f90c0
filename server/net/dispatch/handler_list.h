// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <string_view>
#include <utility>

#include "server/net/dispatch/api_table.h"
#include "server/net/dispatch/encode_response.h"

namespace gneiss::server {

// Decode, handle, encode: the way of every request through its handler H.
template <class H>
boost::asio::awaitable<Status> Serve(RequestContext& ctx, wire::Reader in, wire::Writer& out) {
  GNEISS_CO_ASSIGN_OR_RETURN(typename H::Request request, H::Request::Decode(in, ctx.version()));
  in = wire::Reader(SharedBytes());  // the handler may wait for long, and not need the frame
  typename H::Response response = co_await H::Handle(ctx, std::move(request));
  if (ctx.has_left_loop()) co_return Status();
  Status encoded = EncodeResponse(ctx, response, out);
  if constexpr (requires { H::Recycle(response); }) H::Recycle(response);
  co_return encoded;
}

// Old librdkafka looks for Produce from version 0 on before it uses a newer one, so Kafka
// advertises the versions that it no longer serves, and so do we.
constexpr VersionRange AdvertisedVersions(ApiKey key, VersionRange served) {
  return key == ApiKey::kProduce ? VersionRange{0, served.max} : served;
}

constexpr std::string_view ApiName(std::string_view request_name) {
  request_name.remove_suffix(std::string_view("Request").size());
  return request_name;
}

template <class H>
constexpr ServedApi MakeServedApi() {
  static_assert(static_cast<std::int16_t>(H::kKey) == H::Request::kApiKey,
                "the handler's key is not its request's");
  static_assert(H::kVersions.min <= H::kVersions.max, "no version is served");
  static_assert(H::kVersions.min >= H::Request::kMinVersion &&
                    H::kVersions.max <= H::Request::kMaxVersion &&
                    H::kVersions.min >= H::Response::kMinVersion &&
                    H::kVersions.max <= H::Response::kMaxVersion,
                "the schema lacks a version that is served");
  ServedApi api{.key = H::kKey,
                .name = ApiName(H::Request::kName),
                .served = H::kVersions,
                .advertised = AdvertisedVersions(H::kKey, H::kVersions),
                .in_schema = {H::Request::kMinVersion, H::Request::kMaxVersion},
                .first_flexible = H::Request::kFirstFlexible,
                .serve = &Serve<H>};
  if constexpr (requires { &H::RefuseVersion; }) api.refuse_version = &H::RefuseVersion;
  if constexpr (requires { &H::TryBegin; }) api.begin = &H::TryBegin;
  if constexpr (requires { H::kForPeers; }) api.for_peers = H::kForPeers;
  return api;
}

// What the broker speaks, from one list of handler types.
template <class... Handlers>
struct HandlerList {
  static constexpr std::array<ServedApi, sizeof...(Handlers)> kApis{MakeServedApi<Handlers>()...};

  static consteval bool KeysRise() {
    for (std::size_t i = 1; i < kApis.size(); ++i) {
      if (kApis[i - 1].key >= kApis[i].key) return false;
    }
    return true;
  }
};

}  // namespace gneiss::server
