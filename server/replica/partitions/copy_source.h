// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/error_codes.h"
#include "protocol/records/record_batch.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

// How the log of a cache or mirror partition relates to upstream's.
struct CopyStatus {
  bool is_stopped = false;
  bool is_detached = false;  // a mirror that cannot continue: the local log is all there is
  bool is_denied = false;    // upstream denies Read
  bool is_verified = false;  // upstream has the local log's last batch
  bool is_behind = true;     // false: it had reached upstream's end at the last contact
  bool is_partial = true;    // upstream may have records below the local log start
  // Upstream's log start offset, last stable offset and high watermark, as last seen.
  Offset upstream_start = kNoOffset;
  Offset upstream_stable = kNoOffset;
  Offset upstream_end = kNoOffset;
  std::optional<TimePoint> behind_since{};
};

struct MirrorBatch {
  records::BatchHeader header;
  SharedBytes bytes;
};

struct CacheMiss {
  PartitionPtr partition;
  Offset offset;
};

// Upstream's response to a fetch. The first batches may end below the offset of the miss.
struct UpstreamRecords {
  // Else kNone, kTopicAuthorizationFailed, or kOffsetOutOfRange with `log_start`.
  static constexpr auto kUnavailable = protocol::ErrorCode::kReplicaNotAvailable;
  protocol::ErrorCode error = kUnavailable;
  Offset log_start = kNoOffset;
  Offset last_stable = kNoOffset;
  Offset high_watermark = kNoOffset;
  std::vector<MirrorBatch> batches{};  // without leader epochs
  std::vector<engine::AbortedTransaction> aborted{};
};
using UpstreamRecordsPtr = std::shared_ptr<const UpstreamRecords>;

// CopySource gives the readers of a cache or mirror that this broker leads what its log cannot.
// Threads: any; nothing blocks. Callbacks run on any thread, possibly at once, and must not block.
class CopySource {
 public:
  virtual ~CopySource() = default;

  virtual CopyStatus StatusOf(const Partition& copy) const = 0;
  // Readers steer what a cache holds. False on a miss: the log neither has the offset, nor is about
  // to get it.
  virtual bool NoteRead(const Partition& cache, Offset from, std::int8_t isolation_level) = 0;
  // One result for each miss. If it is null, call again after `wake`.
  virtual std::vector<UpstreamRecordsPtr> Read(std::span<const CacheMiss> misses,
                                               std::int8_t isolation_level,
                                               const std::function<void()>& wake) = 0;
  // As ListOffsets. Nothing: upstream has not answered.
  virtual void ListOffset(const PartitionPtr& copy, TimestampMs timestamp,
                          std::function<void(std::optional<Offset>)> done) = 0;
  // Likewise for a share group's start offset upstream. kNoOffset: it has none that applies here.
  virtual void FindShareStart(const PartitionPtr& mirror, const std::string& group,
                              std::function<void(std::optional<Offset>)> done) = 0;
};

}  // namespace gneiss::server
