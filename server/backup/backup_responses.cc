// SPDX-License-Identifier: Apache-2.0
#include "server/backup/backup_responses.h"

#include <algorithm>
#include <utility>

#include "protocol/base/clock.h"
#include "server/cluster/controller/undo_source.h"

namespace gneiss::server {

protocol::BackupResponse BackupError(protocol::ErrorCode code, std::string message) {
  protocol::BackupResponse response;
  response.error_code = ToWire(code);
  response.error_text = std::move(message);
  return response;
}

void AddPartitions(std::span<const engine::PartitionBackup> backups,
                   protocol::BackupResponse& response) {
  using enum engine::RemoteUse;
  const TimestampMs now = Clock::System().WallMs();
  for (const engine::PartitionBackup& one : backups) {
    response.partitions.push_back(
        {.topic = one.tp.topic,
         .partition = one.tp.partition.value(),
         .use = one.use == kNone     ? "none"
                : one.use == kBackup ? "backup"
                                     : "tiered",
         .start_offset = one.stored.begin.value(),
         .end_offset = one.stored.end.value(),
         .log_end_offset = one.log_end.value(),
         .expired_from_offset = one.expired_from.value(),
         .age_ms =
             one.complete_at == kNoTimestamp ? -1 : std::max<TimestampMs>(now - one.complete_at, 0),
         .uploaded_at = one.uploaded_at,
         .checked_at = one.checked_at,
         .bytes = static_cast<std::int64_t>(one.bytes),
         .dropped_bytes = static_cast<std::int64_t>(one.dropped_bytes),
         .repaired_objects = static_cast<std::int64_t>(one.repaired_objects),
         .is_importing = one.is_importing,
         .problem = one.problem,
         .gaps = {},
         .open_transactions = one.open_transactions});
    for (const auto& [begin, end] : one.gaps)
      response.partitions.back().gaps.push_back({begin.value(), end.value()});
  }
}

void AddDeletedTopics(const engine::Catalog& catalog, protocol::BackupResponse& response) {
  for (const auto& [id, topic] : catalog.content.topics) {
    if (!topic.is_live)
      response.deleted_topics.push_back({topic.name, RemoteTopicIdText(id), topic.deleted_at});
  }
}

}  // namespace gneiss::server
