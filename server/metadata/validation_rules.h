// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>

#include "protocol/base/process_memory.h"
#include "protocol/records/validate.h"
#include "server/base/limits.h"
#include "server/metadata/topic_config.h"

namespace gneiss::server {

inline int CompressionLevelOf(const TopicConfig& config) {
  switch (config.codec) {
    case records::Codec::kGzip:
      return config.gzip_level;
    case records::Codec::kLz4:
      return config.lz4_level;
    case records::Codec::kZstd:
      return config.zstd_level;
    case records::Codec::kNone:
    case records::Codec::kSnappy:
      break;
  }
  return 0;
}

// What a topic asks of the batches that are appended to it.
inline records::ValidationRules ValidationRulesOf(const TopicConfig& config) {
  records::ValidationRules rules{
      .max_message_bytes = config.max_message_bytes,
      .segment_bytes = config.segment_bytes,
      .record_bytes_max = config.max_decompressed_message_bytes,
      .keys = config.cleanup_compact ? records::KeyRule::kRequired : records::KeyRule::kOptional,
      .timestamp_type = config.timestamp_type,
      .timestamp_before_ms_max = config.timestamp_before_max_ms,
      .timestamp_after_ms_max = config.timestamp_after_max_ms,
      .codec = std::nullopt,
      .level = std::nullopt};
  if (!config.keep_producer_codec) {
    rules.codec = config.codec;
    rules.level = CompressionLevelOf(config);
  }
  // Validation streams, but the log cleaner holds a batch decompressed while it builds another.
  const std::size_t memory = ProcessMemory::Own().limit();
  rules.decompressed_bytes_max =
      std::min(rules.decompressed_bytes_max, config.cleanup_compact ? memory / 8 : memory / 4 * 3);
  if (config.events.is_any_set) {
    rules.max_message_bytes = std::min(rules.max_message_bytes, limits::kEventBatchBytesMax);
    rules.decompressed_bytes_max = limits::kEventBatchBytesMax;
    rules.records_max = limits::kEventBatchRecordsMax;
  }
  // A missing key is misuse there, which has another error code.
  if (config.events.has_conditions) rules.keys = records::KeyRule::kOptional;
  return rules;
}

}  // namespace gneiss::server
