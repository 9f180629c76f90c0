// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>

#include "engine/tier/bucket_owner.h"
#include "engine/tier/partition_bucket.h"
#include "engine/tier/partition_uploader.h"
#include "engine/tier/pending_producers.h"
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
//   expire:  record the log start, write the manifest; after the delay, write it and DELETE objects
//
// A follower records the tiered end when it finds its own history in the manifest. Local retention
// never passes that end. In each leader epoch, after any failure and once per check interval the
// leader claims the manifest, and uploads again what a listing lacks.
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
    std::chrono::milliseconds check_interval = std::chrono::hours(4);
    std::function<Status(const std::set<ProducerId>&)> upload_transactions = nullptr;
    std::function<Status(const std::string&)> upload_topic = nullptr;
  };

  // From here on a tiered `log` reads through both tiers.
  TieredPartition(Services services, std::shared_ptr<RocksPartitionLog> log, RemoteRole role);
  ~TieredPartition() { log_->HoldRetention(std::nullopt); }

  void SetPolicy(ReplicaPolicy policy) { policy_ = std::move(policy); }

  // Does what is due, with uploads of about 64 MiB at most, or one backup of a compacted log.
  // Returns whether more may be due. An idle partition makes no
  // request between its checks. Blocks.
  Result<bool> Run(TimestampMs now);
  // Whether the replica or a reader waits for Run.
  bool IsUrgent() const;
  RemoteUsage usage() const;
  PartitionBackup Describe() const;

  // How far one BackupRequest has come here.
  struct Cursor {
    std::optional<Offset> offset;  // up to which to upload, or from which to verify
    TimePoint begun_at;
    std::uint64_t bytes = 0;
  };
  // A Run that also works on the request. Returns whether that is done.
  Result<bool> Serve(const BackupRequest& request, Cursor& cursor, TimestampMs now);

 private:
  using View = RocksPartitionLog::TierView;
  const Manifest& manifest() const { return *bucket_.manifest(); }
  bool is_backup() const { return role_.use == RemoteUse::kBackup; }

  // Runs `work`, and cleans up after it. An error that only needs a retry gives `false`.
  Result<bool> Turn(TimestampMs now, const std::function<Result<bool>()>& work);
  Result<bool> RunOn(const View& view, TimestampMs now);
  Status Load();
  Status Claim(const View& view);
  Status CheckHasTier(const View& view) const;
  Result<bool> Recover(const View& view);
  Result<bool> Import(const View& view);
  Result<bool> Lead(const View& view, TimestampMs now);
  Status CheckNotDiverged();
  Status CheckUnwritten(const View& view);
  PartitionUploader Uploader(const View& view);
  Result<bool> ServeUpload(const BackupRequest& request, Cursor& cursor, TimestampMs now);
  Result<bool> ServeVerify(CheckDepth depth, Cursor& cursor, TimestampMs now);
  Status AdoptAsFollower(const View& view);
  Status FollowOwner(const View& view);
  Status FollowLeader(const View& view);
  Result<bool> Tier(const View& view, TimestampMs now);
  Result<bool> BackUp(const View& view, TimestampMs now);
  Result<bool> Extend(const View& view);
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
  std::optional<LeaderEpoch> claimed_in_, checked_unwritten_in_;
  int uploads_ = 0;
  ReplicaPolicy policy_;
  // During a step before a deletion, when a target stays or gets its own final upload.
  bool is_final_upload_ = false;
  PendingProducers producers_;
  Offset uploaded_end_{0};  // the highest that a manifest has had under this replica
  TimePoint check_due_;
  TimestampMs checked_at_ = kNoTimestamp;
  TimestampMs complete_at_ = kNoTimestamp;
  const TimestampMs created_at_ = services_.clock.WallMs();
  std::uint64_t repaired_ = 0;
  std::string problem_;  // of the last turn
  std::optional<PartitionBucket> source_;
  Offset import_end_ = kNoOffset;
  std::vector<BackupRange> import_gaps_;
};

}  // namespace gneiss::engine::tier
