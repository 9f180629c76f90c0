// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/api_keys.h"
#include "protocol/messages/alter_user_scram_credentials.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// AlterUserScramCredentials (key 51), version 0.
//   Gives users passwords for SCRAM and takes them away (KIP-554). The client salts and stretches a
//   password; what is kept of that allows no login (server/security/scram.h).
//   The controller checks and writes (metadata/scram_credentials_plan.h).
struct AlterUserScramCredentialsHandler {
  static constexpr ApiKey kKey = ApiKey::kAlterUserScramCredentials;
  static constexpr VersionRange kVersions{0, 0};
  using Request = protocol::AlterUserScramCredentialsRequest;
  using Response = protocol::AlterUserScramCredentialsResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
