// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/api_keys.h"
#include "protocol/messages/describe_user_scram_credentials.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// DescribeUserScramCredentials (key 50), version 0.
//   Which users have a password for SCRAM, by which mechanism, and how often it is stretched
//   (KIP-554). Kafka's tool asks whenever it describes users, be it for their quotas.
struct DescribeUserScramCredentialsHandler {
  static constexpr ApiKey kKey = ApiKey::kDescribeUserScramCredentials;
  static constexpr VersionRange kVersions{0, 0};
  using Request = protocol::DescribeUserScramCredentialsRequest;
  using Response = protocol::DescribeUserScramCredentialsResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
