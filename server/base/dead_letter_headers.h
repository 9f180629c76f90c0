// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

// The record headers of a dead letter (KIP-1191). All values are text.
namespace gneiss::server::dlq_header {

inline constexpr std::string_view kTopic = "__dlq.errors.topic";
inline constexpr std::string_view kPartition = "__dlq.errors.partition";
inline constexpr std::string_view kOffset = "__dlq.errors.offset";
inline constexpr std::string_view kGroup = "__dlq.errors.group";
inline constexpr std::string_view kDeliveryCount = "__dlq.errors.delivery.count";
inline constexpr std::string_view kMessage = "__dlq.errors.message";

// The others are not Kafka's.
inline constexpr std::string_view kTopicId = "__dlq.errors.topic.id";
// Of the record. Absent if it could not be read.
inline constexpr std::string_view kTimestamp = "__dlq.errors.timestamp";
// Present if the dead letter has the record's key, value and headers.
inline constexpr std::string_view kCopy = "__dlq.errors.copy";
// Before the name of each copied header, so that it means nothing to the dead-letter topic.
inline constexpr std::string_view kCopiedPrefix = "__dlq.header.";
// Present if the key is not the record's, but one for a compacted dead-letter topic.
inline constexpr std::string_view kGeneratedKey = "__dlq.errors.generated.key";

}  // namespace gneiss::server::dlq_header
