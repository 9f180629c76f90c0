// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "server/coordinator/share/state/share_state_messages.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// The share coordinator's APIs (keys 83 to 87, KIP-932). Other brokers call them, so they need
// CLUSTER_ACTION. Where there is a v1, it adds DeliveryCompleteCount (KIP-1226).

struct InitializeShareGroupStateHandler {
  static constexpr ApiKey kKey = ApiKey::kInitializeShareGroupState;
  static constexpr VersionRange kVersions{0, 0};
  using Request = protocol::InitializeShareGroupStateRequest;
  using Response = protocol::InitializeShareGroupStateResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

struct ReadShareGroupStateHandler {
  static constexpr ApiKey kKey = ApiKey::kReadShareGroupState;
  static constexpr VersionRange kVersions{0, 0};
  using Request = protocol::ReadShareGroupStateRequest;
  using Response = protocol::ReadShareGroupStateResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

struct WriteShareGroupStateHandler {
  static constexpr ApiKey kKey = ApiKey::kWriteShareGroupState;
  static constexpr VersionRange kVersions{0, 1};
  using Request = protocol::WriteShareGroupStateRequest;
  using Response = protocol::WriteShareGroupStateResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

struct DeleteShareGroupStateHandler {
  static constexpr ApiKey kKey = ApiKey::kDeleteShareGroupState;
  static constexpr VersionRange kVersions{0, 0};
  using Request = protocol::DeleteShareGroupStateRequest;
  using Response = protocol::DeleteShareGroupStateResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

struct ReadShareGroupStateSummaryHandler {
  static constexpr ApiKey kKey = ApiKey::kReadShareGroupStateSummary;
  static constexpr VersionRange kVersions{0, 1};
  using Request = protocol::ReadShareGroupStateSummaryRequest;
  using Response = protocol::ReadShareGroupStateSummaryResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
