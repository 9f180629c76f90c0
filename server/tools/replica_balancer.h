// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>

#include "server/tools/replica_layout.h"

namespace gneiss::tools {

// Both change only `movable`, and stop when no single change is an improvement. So a second call
// changes nothing. REQUIRES: `movable` is in the order of the layout.

// The goals, of which none is pursued at the cost of an earlier one: a partition's replicas are in
// different racks; brokers have equal bytes; equal replica counts; equal shares of each topic.
void BalanceReplicas(ReplicaLayout& layout, std::span<ReplicaLayout::Entry* const> movable);

// Reorders replicas to spread the preferred leaders of each topic, and then of all.
void BalanceLeaders(ReplicaLayout& layout, std::span<ReplicaLayout::Entry* const> movable);

}  // namespace gneiss::tools
