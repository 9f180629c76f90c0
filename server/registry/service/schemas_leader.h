// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/messages/gneiss/sync_schemas.h"
#include "server/base/error_mapping.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

// SchemasLeader serves the schemas topic to the registries while this broker leads it. It appends
// only for a sender that has applied the whole log, and only in the current leader epoch, so no two
// committed writes were decided against the same state. Every broker has one, since any may lead.
// Threads: any but an event loop.
class SchemasLeader {
 public:
  using Request = protocol::SyncSchemasRequest;
  using Response = protocol::SyncSchemasResponse;
  // Whether another broker may have been elected without this one knowing.
  using MayBeDeposed = std::function<bool(const ReplicaSet&)>;

  // `partitions` and `clock` outlive it.
  SchemasLeader(std::string topic, const PartitionTable& partitions, Clock& clock,
                MayBeDeposed may_be_deposed)
      : topic_(std::move(topic)),
        partitions_(partitions),
        clock_(clock),
        may_be_deposed_(std::move(may_be_deposed)) {}

  // Waits for the disk, never for other brokers.
  Response Sync(const Request& request) EXCLUDES(mutex_);
  // Null unless this broker leads it, and its high watermark covers all that other leaders have
  // acknowledged.
  PartitionPtr LedPartition(const Uuid& topic_id) const;

 private:
  struct Writer {
    std::int32_t broker_id;
    TimePoint last_attempt;
  };

  Response Append(const Partition& partition, const Request& request) EXCLUDES(mutex_);
  bool BeginAppend(const Partition& partition, const Request& request) EXCLUDES(mutex_);

  const std::string topic_;
  const PartitionTable& partitions_;
  Clock& clock_;
  const MayBeDeposed may_be_deposed_;
  Mutex mutex_;
  bool is_appending_ GUARDED_BY(mutex_) = false;
  // Rejected writers get their turns in order; otherwise this broker's own would always be first.
  std::vector<Writer> queue_ GUARDED_BY(mutex_);
};

// The next committed batches of the schemas topic. Blocks.
Result<SchemasLeader::Response> ReadSchemas(const engine::PartitionLog& log, Offset from);

}  // namespace gneiss::server
