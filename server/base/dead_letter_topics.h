// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "protocol/base/crc32c.h"

// The internal dead-letter topics. Each has the dead letters of one source topic, from those share
// groups that have no dead-letter topic of their own. ON DISK: the names never change.
namespace gneiss::server {

inline constexpr std::string_view kInternalDeadLetterPrefix = "__dead_letters.";
// In place of the prefix, if the source's name does not fit behind it.
inline constexpr std::string_view kShortenedDeadLetterPrefix = "__dead_letters-";

inline std::string InternalDeadLetterTopic(std::string_view source) {
  constexpr std::size_t kSourceBytesMax = 249 - kInternalDeadLetterPrefix.size();
  if (source.size() <= kSourceBytesMax)
    return std::string(kInternalDeadLetterPrefix).append(source);
  return std::string(kShortenedDeadLetterPrefix).append(source.substr(0, 200)) + "-" +
         std::to_string(Crc32c(std::as_bytes(std::span(source))));
}

// Null for any other topic, and empty if the name is shortened.
inline std::optional<std::string_view> SourceOfDeadLetterTopic(std::string_view topic) {
  if (topic.starts_with(kInternalDeadLetterPrefix))
    return topic.substr(kInternalDeadLetterPrefix.size());
  if (topic.starts_with(kShortenedDeadLetterPrefix)) return "";
  return std::nullopt;
}

inline bool IsInternalDeadLetterTopic(std::string_view topic) {
  return SourceOfDeadLetterTopic(topic).has_value();
}

}  // namespace gneiss::server
