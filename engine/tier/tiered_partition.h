// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>

#include "engine/tier/bucket_owner.h"
#include "engine/tier/partition_bucket.h"
#include "engine/tier/remote_reader.h"
#include "engine/tier/upload_backlog.h"

namespace gneiss::engine::tier {

// What a log is in the bucket as. When that changes it needs another TieredPartition.
struct RemoteRole {
  RemoteTopicId topic;
  RemoteUse use = RemoteUse::kTiered;
  auto operator<=>(const RemoteRole&) const = default;
};
RemoteRole RemoteRoleOf(const RocksPartitionLog& log, const RocksPartitionLog::TierView& view);

// TieredPartition is the work of one replica that is tiered or backed up. Its leader does this:
//
//   upload:  fsync the log, PUT objects, write the manifest, record the tiered end
//   expire:  record the log start, write the manifest, DELETE objects
//
// A follower records the tiered end when it finds its own history in the manifest. Local retention
// never passes that end. In each leader epoch and after any failure the leader claims the manifest.
// Threads: one at a time.
class TieredPartition {
 public:
  struct Services {
    std::shared_ptr<ObjectStore> store;
    std::shared_ptr<DownloadCache> cache;
    BucketOwner& owner;
    const Clock& clock;
    std::chrono::milliseconds upload_interval;
    std::function<void()> wake = [] {};  // IsUrgent may have become true
    std::function<void()> on_checked = [] {};
  };

  // From here on a tiered `log` reads through both tiers.
  TieredPartition(Services services, std::shared_ptr<RocksPartitionLog> log, RemoteRole role);

  // Does what is due, with uploads of about 64 MiB at most, or one backup of a compacted log.
  // Returns whether more may be due. `now`: by a RetentionClock. An idle partition makes no
  // request. Blocks.
  Result<bool> Run(TimestampMs now);
  // Whether the replica or a reader waits for Run.
  bool IsUrgent() const;
  RemoteUsage usage() const;

 private:
  using View = RocksPartitionLog::TierView;
  const Manifest& manifest() const { return *bucket_.manifest(); }
  bool is_backup() const { return role_.use == RemoteUse::kBackup; }

  Result<bool> RunOn(const View& view, TimestampMs now);
  Status Load();
  Status Claim(const View& view);
  Status CheckHasTier(const View& view) const;
  Status Recover(const View& view);
  Status AdoptAsFollower(const View& view);
  Status FollowOwner(const View& view);
  Status FollowLeader(const View& view);
  Result<bool> Tier(const View& view, TimestampMs now);
  Result<bool> BackUp(const View& view, TimestampMs now);
  Result<bool> Extend(const View& view, TimestampMs now);
  Status Expire(const View& view, TimestampMs now);
  Status DeleteBelow(Offset log_start, LogStartReason reason);
  Status RecordTieredEnd();
  Result<Offset> MoveLogStart(Offset to, LogStartReason reason);

  const Services services_;
  const std::shared_ptr<RocksPartitionLog> log_;
  const RemoteRole role_;
  PartitionBucket bucket_;
  const std::shared_ptr<RemoteReader> reader_;
  UploadBacklog backlog_;
  std::optional<LeaderEpoch> claimed_in_;
  int uploads_ = 0;
};

}  // namespace gneiss::engine::tier
