// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/gneiss/backup.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// Backup (key 20007), version 0. Not Kafka's, and offered only to Gneiss's programs.
//   A status needs DESCRIBE on the cluster, and all else ALTER; brokers use CLUSTER_ACTION. Topics
//   without DESCRIBE are left out. An undo needs READ and DESCRIBE_CONFIGS on its source, and READ
//   on the groups and the topic whose offsets it sets.
struct BackupHandler {
  using Request = protocol::BackupRequest;
  using Response = protocol::BackupResponse;
  static constexpr ApiKey kKey = ApiKey::kBackup;
  static constexpr VersionRange kVersions{0, 0};
  static constexpr bool kForPeers = true;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
