// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "server/tools/topic_calls.h"

namespace gneiss::tools {

// The CSV file of kafka-consumer-groups --from-file and --export: offsets by group.
using ResetPlan = std::map<std::string, std::map<TopicPartition, std::int64_t>>;

// Lines are "group,topic,partition,offset". If the command names a single group, they may omit it.
// Throws Failure.
ResetPlan ReadResetPlan(std::string_view text, const std::optional<std::string>& single_group);

// Quotes `text` if it has a character that is special in CSV.
std::string CsvField(std::string_view text);

}  // namespace gneiss::tools
