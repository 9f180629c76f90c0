// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace gneiss::server {

// Kafka's command line tools that gneiss-tools can be, without their "kafka-". The first words of
// `gneiss topics --list` and the like.
inline constexpr std::string_view kToolNames[] = {
    "acls",
    "backup",
    "broker-api-versions",
    "cluster",
    "configs",
    "console-consumer",
    "console-producer",
    "console-share-consumer",
    "consumer-groups",
    "consumer-perf-test",
    "dead-letters",
    "delete-records",
    "export",
    "features",
    "get-offsets",
    "groups",
    "leader-election",
    "log-dirs",
    "metadata-quorum",
    "producer-perf-test",
    "reassign-partitions",
    "share-groups",
    "storage",
    "streams-application-reset",
    "streams-groups",
    "topics",
    "transactions",
};

// If the first argument names a tool, this process becomes gneiss-tools, which lies beside it.
// Comes back if it does not; ends the process with 127 if there is no such program.
void BecomeToolIfAsked(int argc, char** argv);

}  // namespace gneiss::server
