// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "server/tools/topic_calls.h"

namespace gneiss::tools {

// Reads the JSON files that tools take. All functions throw Failure. A null `value` is a missing
// field, and `name` names the field in the message.

boost::json::value ParseJson(std::string_view text,
                             std::string_view complaint = "The input string is not a valid JSON");
// Also requires that "version" is 1 or missing.
boost::json::value ParseVersionedJson(std::string_view text);

const boost::json::value* FindField(const boost::json::value& parent, const char* name);

std::int64_t JsonLong(const boost::json::value* value, const std::string& name);
std::int32_t JsonId(const boost::json::value* value, const std::string& name);
std::string JsonString(const boost::json::value* value, const std::string& name);
const boost::json::array& JsonArray(const boost::json::value* value, const std::string& name);

// The fields "topic" and "partition".
TopicPartition JsonPartition(const boost::json::value& entry);

}  // namespace gneiss::tools
