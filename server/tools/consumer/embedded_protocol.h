// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "protocol/base/shared_bytes.h"
#include "server/tools/consumer/assignors.h"

namespace gneiss::tools::consumer {

// The consumer protocol that is embedded in JoinGroup and SyncGroup, with the user data of Java's
// sticky assignors. All functions throw Failure for what is malformed.

SharedBytes EncodeSubscription(std::string_view assignor, const MemberSubscription& member);
MemberSubscription DecodeSubscription(std::string_view assignor, const SharedBytes& bytes);

SharedBytes EncodeAssignment(const PartitionSet& partitions);
PartitionSet DecodeAssignment(const SharedBytes& bytes);

}  // namespace gneiss::tools::consumer
