// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "protocol/base/ids.h"

namespace gneiss::tools::consumer {

using gneiss::TopicPartition;  // not the one of the admin tools
using PartitionSet = std::set<TopicPartition>;
using PartitionCounts = std::map<std::string, std::int32_t>;  // by topic

}  // namespace gneiss::tools::consumer
