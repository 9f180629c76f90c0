// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/alter_replica_log_dirs.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// AlterReplicaLogDirs (key 34), versions 1-2.
//   Has partitions moved to other log directories of this broker, in the background;
//   DescribeLogDirs tells how far they are. Asking for another directory, or for the present one,
//   calls an earlier move off. Answers when the wish is on record: it outlives restarts. v2
//   flexible. Directories go by the names of DescribeLogDirs: LOG_DIR_NOT_FOUND,
//   KAFKA_STORAGE_ERROR (offline), INVALID_REPLICA_ASSIGNMENT (cordoned). A partition that there is
//   not yet will be made there; the answer is UNKNOWN_TOPIC_OR_PARTITION all the same, as Kafka's
//   is.
struct AlterReplicaLogDirsHandler {
  static constexpr ApiKey kKey = ApiKey::kAlterReplicaLogDirs;
  static constexpr VersionRange kVersions{1, 2};
  using Request = protocol::AlterReplicaLogDirsRequest;
  using Response = protocol::AlterReplicaLogDirsResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
