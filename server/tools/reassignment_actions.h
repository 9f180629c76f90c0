// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/tools/cluster.h"
#include "server/tools/options.h"

namespace gneiss::tools {

// The actions of kafka-reassign-partitions. They print to stdout, and throw Failure or Exit.
void GenerateReassignment(Cluster& cluster, const Options& options);
void ExecuteReassignment(Cluster& cluster, const Options& options);
void VerifyReassignment(Cluster& cluster, const Options& options);
void CancelReassignment(Cluster& cluster, const Options& options);
void PrintReassignments(Cluster& cluster, const Options& options);

}  // namespace gneiss::tools
