// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "engine/api/remote_tier.h"
#include "engine/log/rocks_partition_log.h"
#include "engine/tier/bucket_owner.h"
#include "engine/tier/remote_reader.h"

namespace gneiss::engine::tier {

// TieredPartition uploads and expires the objects of one partition that this broker leads.
//
//   upload:  fsync the log, PUT objects, write the manifest, record the tiered end
//   expire:  record the log start, write the manifest, DELETE objects
//
// Local retention never passes the recorded tiered end. Each write of the manifest is conditional.
// After any failure the manifest is claimed again, which fences late writes and sweeps orphans.
// Threads: one at a time.
class TieredPartition {
 public:
  struct Services {
    std::shared_ptr<ObjectStore> store;
    std::shared_ptr<DownloadCache> cache;
    BucketOwner& owner;
    const Clock& clock;
    std::chrono::milliseconds upload_interval;
  };
  // From here on `log` reads through both tiers.
  TieredPartition(Services services, std::shared_ptr<RocksPartitionLog> log);

  // Does what is due, with uploads of about 64 MiB at most. Returns whether it has uploaded, so
  // that more may be due. `now`: by a RetentionClock. An idle partition makes no request. Blocks.
  Result<bool> Run(TimestampMs now);

  RemoteUsage usage() const;

 private:
  using View = RocksPartitionLog::TierView;

  Result<bool> RunOn(const View& view, TimestampMs now);
  Status FollowOwner(const View& view);
  Status Disable(const View& view);
  Status Claim(const View& view);
  Status CheckHistory(const Manifest& manifest, const View& view) const;
  Status Expire(const View& view, TimestampMs now);
  Status DeleteBelow(Offset log_start);
  bool IsUploadDue(const View& view, std::int64_t untiered_bytes) const;
  Result<bool> Upload(const View& view, TimestampMs now);
  Result<RemoteObject> PutObject(const RemoteObject& plan, std::int64_t batch_bytes_max);

  Status WriteManifest(Manifest manifest);
  void SetManifest(Manifest manifest);
  Status RecordTieredEnd();
  Result<Offset> MoveLogStart(Offset to, LogStartReason reason);
  void CountUntiered(const View& view);

  const Services services_;
  const std::shared_ptr<RocksPartitionLog> log_;
  const std::string prefix_;
  const std::shared_ptr<RemoteReader> reader_;
  std::shared_ptr<const Manifest> manifest_;  // null until it was read
  std::string etag_;
  bool is_claimed_ = false;
  // The bytes from `counted_from_` on, when the log had written `counted_at_` bytes.
  std::int64_t untiered_bytes_ = 0;
  Offset counted_from_ = kNoOffset;
  std::int64_t counted_at_ = 0;
  // Stable records below `end` have waited for their upload since then.
  struct Waiting {
    Offset end;
    TimePoint since;
  };
  std::optional<Waiting> waiting_;
};

}  // namespace gneiss::engine::tier
