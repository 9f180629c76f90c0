// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "server/backup/backup_jobs.h"

namespace gneiss::server {

class Broker;
class MetadataImage;
class OffsetsClient;

// BackupService serves Backup requests (docs/backup.md), and uploads across all brokers where the
// order matters: before group offsets, a deletion and a shutdown. Threads: any.
class BackupService {
 public:
  // All three outlive it.
  BackupService(Broker& broker, engine::RemoteTier& tier, OffsetsClient& offsets)
      : broker_(broker), tier_(tier), offsets_(offsets) {}

  // Starts or polls a job. Does not block.
  protocol::BackupResponse Serve(const protocol::BackupRequest& request);
  // Has all brokers refuse appends to those of the topics that are in the bucket, upload them, and
  // save their group offsets. Does not block; poll the result until it is true.
  std::function<bool()> PrepareDeletion(std::vector<std::string> topics,
                                        std::chrono::milliseconds time_max);
  // The controller has refused to delete them. Likewise.
  std::function<bool()> CancelDeletion(std::vector<std::string> topics);
  // See TierHost. Both block.
  Status UploadTransactions(const std::set<ProducerId>& producers);
  Status UploadTopic(const std::string& topic);

  // For a shutdown, with one timeout for all calls. The last one also reports the stop. Blocks.
  void UploadBeforeStop(bool is_last);
  // Also stops the tier.
  void Stop();

 private:
  using Response = protocol::BackupResponse;
  using GoesOn = BackupJobs::GoesOn;

  Result<Response> Execute(const protocol::BackupRequest& request, const GoesOn& goes_on);
  Response ServePartitions(const protocol::BackupRequest& request, const GoesOn& goes_on);
  void AddTopicsWithoutBackup(const std::set<std::string>& wanted,
                              std::vector<engine::PartitionBackup>& backups) const;
  Result<Response> ServeDeletion(const protocol::BackupRequest& request, const GoesOn& goes_on);
  void RefuseAppends(const std::vector<std::string>& topics, std::optional<TimePoint> until);
  Status SyncCatalog();
  Result<Response> TakeBack(bool is_forced);
  bool IsInBucket(const MetadataImage& image, const std::string& topic) const;

  // Succeeds if each partition in question has, on whichever broker.
  Status RunEverywhere(const protocol::BackupRequest& request, TimePoint deadline);
  Status RunEverywhereOnce(const protocol::BackupRequest& request, TimePoint deadline);
  std::vector<Response> CallAll(const MetadataImage& image, protocol::BackupRequest request,
                                TimePoint deadline);
  // Returns a function that tells whether `work` is over or late, and then logs if it has failed.
  std::function<bool()> StartFinalUpload(const char* before, TimePoint deadline,
                                         BackupJobs::Work work);
  std::chrono::milliseconds FinalUploadTimeout() const;

  Broker& broker_;
  engine::RemoteTier& tier_;
  OffsetsClient& offsets_;
  TimePoint::duration stop_time_{};  // spent in UploadBeforeStop, on one thread
  BackupJobs jobs_{Clock::System()};
};

}  // namespace gneiss::server
