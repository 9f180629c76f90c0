// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/records/compression.h"
#include "protocol/records/record_batch.h"
#include "server/metadata/topic_link.h"

namespace gneiss::server {

struct BrokerConfig;

using ConfigMap = std::map<std::string, std::string>;  // name -> value as text, as Kafka writes it

inline constexpr std::int64_t kLongMax = std::numeric_limits<std::int64_t>::max();

// The partitions of a topic whose copying counts towards a throttled rate of this broker.
struct ThrottledPartitions {
  bool all = false;
  std::vector<PartitionId> some = {};  // else these

  bool Has(PartitionId partition) const {
    return all || std::ranges::find(some, partition) != some.end();
  }
};

enum class SubjectNameStrategy : std::uint8_t { kTopicName, kRecordName, kTopicRecordName };

// Whether produced keys or values must carry the id of a schema, and of which subject.
struct SchemaValidation {
  bool enabled = false;
  SubjectNameStrategy strategy = SubjectNameStrategy::kTopicName;
};

// See server/config/event_topics.h.
struct EventConfig {
  bool is_any_set = false;      // even if it rests
  bool has_conditions = false;  // a delay topic has them too
  bool key_order = false;
  std::optional<std::string> delay_target{};
  bool has_strict_headers = false;
};

// TopicConfig holds a topic's effective settings, parsed: what the broker acts on. Defaults are
// Kafka 4.4's. The text forms, synonyms and sources live in config/config_schema.h.
struct TopicConfig {
  bool cleanup_delete = true;
  bool cleanup_compact = false;
  bool keep_producer_codec = true;  // compression.type=producer
  records::Codec codec = records::Codec::kNone;
  int gzip_level = -1;
  int lz4_level = 9;
  int zstd_level = 3;
  std::optional<std::int64_t> storage_compression_lag_ms{};  // unset: no compression
  std::int64_t delete_retention_ms = 86'400'000;
  std::int64_t flush_messages = kLongMax;
  std::int64_t flush_ms = kLongMax;
  bool syncs_appends = true;  // neither of these is stated, for the topic or for the broker
  std::int64_t max_compaction_lag_ms = kLongMax;
  std::int32_t max_decompressed_message_bytes = 2'147'483'639;
  std::int32_t max_message_bytes = 1'048'588;
  std::int64_t timestamp_after_max_ms = 3'600'000;
  std::int64_t timestamp_before_max_ms = kLongMax;
  records::TimestampType timestamp_type = records::TimestampType::kCreateTime;
  double min_cleanable_dirty_ratio = 0.5;
  std::int32_t min_insync_replicas = 1;  // for a partition, see MinIsrOf
  bool has_default_min_isr = false;
  std::int64_t min_compaction_lag_ms = 0;
  std::int64_t retention_bytes = -1;
  std::int64_t retention_ms = 604'800'000;
  bool remote_storage = false;  // and the broker has it enabled
  bool remote_copy_disable = false;
  bool remote_backup = false;
  bool remote_detached = false;    // the bucket goes on with its owner's records, not with these
  bool has_remote_source = false;  // an undo fills it
  bool is_being_replaced = false;  // see kRemoteReplacingConfig
  std::int64_t remote_delete_delay_ms = 86'400'000;
  std::int32_t tier_epoch = 0;
  std::int64_t copy_lag_ms = 0;
  std::int64_t copy_lag_bytes = -1;
  std::int64_t local_retention_bytes = -1;  // -2 is resolved, in both
  std::int64_t local_retention_ms = 604'800'000;
  std::int32_t segment_bytes = 1'073'741'824;
  std::int64_t segment_ms = 604'800'000;
  ThrottledPartitions leader_throttled;    // leader.replication.throttled.replicas
  ThrottledPartitions follower_throttled;  // follower.replication.throttled.replicas
  TopicLink link;                          // gneiss.upstream, gneiss.upstream.source
  SchemaValidation key_schema;             // confluent.key.*
  SchemaValidation value_schema;           // confluent.value.*
  EventConfig events;
  std::int64_t producer_id_expiration_ms =
      86'400'000;  // the broker's; topics have none of their own

  // Whether what is acknowledged with acks=all has been fsynced.
  bool is_durable() const { return syncs_appends || flush_messages == 1; }
};

}  // namespace gneiss::server
