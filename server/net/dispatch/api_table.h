// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include <boost/asio/awaitable.hpp>

#include "protocol/base/result.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"
#include "server/net/dispatch/pending_response.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

struct BrokerConfig;

// Decodes the body at `in`, handles the request and appends the response's body to `out`. An error
// (kMalformed for a body that does not decode) closes the connection.
using ServeFunction = boost::asio::awaitable<Status> (*)(RequestContext& ctx, wire::Reader in,
                                                         wire::Writer& out);
// Tried before the ServeFunction, whose coroutines cost more than all the work of a small request.
// Null: nothing has been changed, and the ServeFunction has to take it. Only Produce has one.
using BeginFunction = std::unique_ptr<PendingResponse> (*)(RequestContext& ctx, wire::Reader in);
// Writes the answer to a version that is not served. Only ApiVersions has one.
using RefuseVersionFunction = void (*)(wire::Writer& out);

// One API that this broker serves.
struct ServedApi {
  ApiKey key{};
  std::string_view name;  // Kafka's, such as "ListOffsets"
  VersionRange served{};
  VersionRange advertised{};  // what ApiVersions says; wider than `served` for Produce alone
  VersionRange in_schema{};   // what Kafka's schema defines, unstable versions included
  std::int16_t first_flexible = 0;
  ServeFunction serve = nullptr;
  BeginFunction begin = nullptr;
  RefuseVersionFunction refuse_version = nullptr;
  bool for_peers = false;  // not Kafka's: others than IsPeer do not know it
};

// All of them by rising key: the list of handlers/handlers.h.
std::span<const ServedApi> ServedApis();

// The entry of a key in a table sorted by key, or null.
const ServedApi* FindApi(std::span<const ServedApi> apis, std::int16_t key);

// A client on the listener among brokers that says that it is our software.
bool IsPeer(const ConnectionInfo& client, const BrokerConfig& config);
// Whether this client may know of the API.
bool IsOffered(const ServedApi& api, const ConnectionInfo& client, ApiServer& server);

}  // namespace gneiss::server
