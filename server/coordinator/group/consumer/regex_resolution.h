// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "server/coordinator/group/protocol/consumer_group_api.h"
#include "server/coordinator/group/protocol/group_topics.h"
#include "server/coordinator/group/records/consumer_group_records.h"

namespace gneiss::server {

using ResolvedRegexes = std::map<std::string, ResolvedRegex>;

// The topics, internal ones too, that each regular expression stands for at `now`, as far as
// whoever asks sees them. Takes time with the number of topics: not under a mutex. One that is no
// regular expression stands for nothing. Threads: any.
ResolvedRegexes ResolveRegexes(const std::vector<std::string>& regexes, const GroupTopics& topics,
                               TimestampMs now, const TopicSight& sees = {});

}  // namespace gneiss::server
