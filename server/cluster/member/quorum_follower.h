// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/fetch_snapshot.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_fold.h"
#include "server/metadata/metadata_image.h"
#include "server/net/client/active_controller.h"
#include "server/net/client/controller_channel.h"

namespace gneiss::server {

// QuorumFollower reads the metadata log of a quorum of controllers, as one who has no vote, and
// makes the images that it leads to.
//
// It keeps nothing: each start reads the last snapshot and what lies behind it. Records above the
// high watermark are dropped and asked for again, since another controller may replace them; so
// there is never anything to take back. A log that lacks what was read is another one, or was
// brought back from a backup.
// Threads: one at a time, but for Stop.
class QuorumFollower {
 public:
  // `quorum` and `broker` outlive it.
  QuorumFollower(ActiveController& quorum, PeerOptions options, const BrokerConfig& broker);

  // Asks the controllers once for what is new. The present image; the one of before when there was
  // nothing. Blocks, for as long as `time_max` when no controller answers.
  // Errors: kCorrupt and kUnsupportedVersion, with a sentence for an operator, when the log leads
  // to no image: the next call begins to read it anew. Else those of ControllerChannel.
  Result<MetadataImagePtr> Poll(std::chrono::milliseconds time_max);

  // The topics whose removal was read since the last call.
  std::vector<Uuid> TakeRemovedTopics() { return fold_.TakeRemovedTopics(); }

  // From now on a log that lacks what was read is an error, kCorrupt, of this and all later calls
  // of Poll. Before, such a log is read anew.
  void StayWithLog() { stays_with_log_ = true; }

  // Whether the image had all that was committed when a controller last answered.
  bool is_caught_up() const { return caught_up_; }

  // Poll returns kShuttingDown soon, and from now on. Any thread.
  void Stop() EXCLUDES(mutex_);

 private:
  protocol::FetchRequest MakeRequest() const;
  Status Take(const protocol::FetchResponse& response);
  // Who leads the quorum, when the answer says something new of it.
  void NoteLeader(const protocol::FetchResponse& response,
                  const protocol::FetchResponse::PartitionData& log);
  Status TakeRecords(const protocol::FetchResponse::PartitionData& log);
  Status LoadSnapshot(const protocol::FetchResponse::SnapshotId& id);
  // The next piece of a snapshot; none: the controller does not have it any more.
  Result<std::optional<protocol::FetchSnapshotResponse::PartitionSnapshot>> FetchPiece(
      const protocol::FetchResponse::SnapshotId& id, std::int64_t position);
  Status NoteOtherLog();
  void BeginAnew();
  void Pause(std::chrono::milliseconds time) EXCLUDES(mutex_);

  ActiveController& quorum_;
  const BrokerConfig& broker_;
  ControllerChannel channel_;

  MetadataFold fold_;
  MetadataImagePtr image_;
  Offset next_{0};             // is asked for
  LeaderEpoch last_epoch_{0};  // of the record before it
  LeaderEpoch leader_epoch_{0};
  Offset high_watermark_{-1};
  Offset known_end_{0};  // of what was ever read of this log
  bool caught_up_ = false;
  bool stays_with_log_ = false;
  bool has_lost_log_ = false;

  Mutex mutex_;
  CondVar stop_;
  bool stopping_ GUARDED_BY(mutex_) = false;
};

}  // namespace gneiss::server
