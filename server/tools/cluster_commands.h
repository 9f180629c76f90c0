// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>

#include "server/tools/cluster_state.h"
#include "server/tools/options.h"

// The subcommands of `gneiss cluster` that Kafka's tool lacks. They return the exit code, or throw
// Failure.
namespace gneiss::tools {

// Not healthy, not safe, or not finished. An error is 1.
inline constexpr int kExitNotOk = 2;

int RunClusterStatus(Cluster& cluster, const Options& options);
int RunOkToStop(Cluster& cluster, const Options& options);
int RunDrain(Cluster& cluster, const Options& options);
int RunUncordon(Cluster& cluster, const Options& options);
int RunBalance(Cluster& cluster, const Options& options);
int RunSetReplication(Cluster& cluster, const Options& options);
int RunVerify(Cluster& cluster, const Options& options);
int RunRefetch(Cluster& cluster, const Options& options);
int RunCheckMigration(Cluster& cluster, const Options& options);

// Without Java's class names, which only the scripts of Kafka's commands look for.
std::string PlainText(const Failure& failure);

inline constexpr std::int64_t kDefaultThrottle = 100'000'000;
std::int64_t ThrottleOf(const Options& options);
TimePoint DeadlineOf(const Options& options);
NodeSet ChosenNodes(const Options& options);
// Throws unless the value is from 1 to `max`.
std::optional<std::int64_t> FindPositive(const Options& options, std::string_view name,
                                         std::int64_t max = INT32_MAX);

}  // namespace gneiss::tools
