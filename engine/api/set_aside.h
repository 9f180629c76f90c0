// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine {

// Records that a broker removes from a log although no retention, compaction, delete or
// reassignment asked for it are first set aside, in DATA_DIR/set-aside/ID (docs/set-aside.md).
// These functions need no open engine. Threads: any; all of them block.

enum class SetAsideReason : std::uint8_t {
  kTruncated,   // the leader lacks records that may have been committed
  kAfterGap,    // earlier records were lost, so the log is fetched again from there
  kOutdated,    // a replica from before a reassignment or a disk replacement
  kUnassigned,  // removed from a partition that has no leader
  kStray,       // the metadata do not assign it to this broker
  kDamaged,     // fetched again after damage, or of a transaction whose marker may be lost
};
const char* ToText(SetAsideReason reason);

struct SetAsideEntry {
  std::string id{};
  std::filesystem::path path{};  // empty for a stray partition that is still in its store
  TopicPartition tp{};           // no topic: the entry's description cannot be read
  Uuid topic_id{};
  Offset begin{0};
  Offset end{0};
  std::string reason{};
  TimestampMs time = kNoTimestamp;
  std::uint64_t bytes = 0;  // of its files, which may hold other offsets too
};

// By topic, partition and offset.
Result<std::vector<SetAsideEntry>> ListSetAside(const std::filesystem::path& data_dir);

// Visits the intact batches that overlap the entry's offsets, oldest first, and skips damaged
// blocks. Stops at the visitor's first error.
using SetAsideVisitor = std::function<Status(const records::RecordBatchView&)>;
Status ReadSetAside(const SetAsideEntry& entry, const SetAsideVisitor& visit);

// The names of the entry's files in which ReadSetAside has to skip something.
Result<std::vector<std::string>> FindDamagedFiles(const SetAsideEntry& entry);

// Needs no free disk space.
Status PurgeSetAside(const SetAsideEntry& entry);

}  // namespace gneiss::engine
