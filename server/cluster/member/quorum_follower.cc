// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/quorum_follower.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include <glog/logging.h>

#include "protocol/error_codes.h"
#include "server/cluster/member/metadata_batches.h"
#include "server/metadata/metadata_records.h"
#include "server/net/client/quorum_calls.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;
using protocol::FetchRequest;
using protocol::FetchResponse;
using protocol::FetchSnapshotRequest;
using protocol::FetchSnapshotResponse;
using std::chrono::milliseconds;

constexpr milliseconds kWaitMax{500};  // of a controller that has nothing new
constexpr std::int32_t kAnswerBytesMax = 8 << 20;
// A controller that is silent for so long is taken for gone.
constexpr milliseconds kSilenceMax{3000};
// Until records are committed, which takes a round among the controllers; until one of them leads.
constexpr milliseconds kCommitPause{2};
constexpr milliseconds kElectionPause{50};

// Somebody has to permit it; other codes may be of the moment.
std::unexpected<Error> RefusedWith(std::int16_t error_code) {
  const ErrorCode code = protocol::ErrorCodeFromWire(error_code);
  if (code == ErrorCode::kClusterAuthorizationFailed ||
      code == ErrorCode::kTopicAuthorizationFailed) {
    return Fail(Errc::kInvalidArgument,
                "this broker is not authorized to fetch from the controllers: its user needs "
                "ClusterAction on the cluster, or must be one of their super.users");
  }
  return Fail(Errc::kInternal, "a controller returned " + std::string(ToString(code)));
}

std::unexpected<Error> LostLog() {
  return Fail(Errc::kCorrupt,
              "the controllers lack metadata that were committed and applied here, as if they were "
              "restored from a backup; this broker deletes nothing: check that they are the right "
              "ones, and restart it");
}

PeerOptions Bounded(PeerOptions options) {
  options.timeout = std::min(options.timeout, kSilenceMax);
  return options;
}

}  // namespace

QuorumFollower::QuorumFollower(ActiveController& quorum, PeerOptions options,
                               const BrokerConfig& broker)
    : quorum_(quorum),
      broker_(broker),
      channel_(quorum, Bounded(std::move(options))),
      image_(fold_.Publish()) {}

Result<MetadataImagePtr> QuorumFollower::Poll(milliseconds time_max) {
  if (has_lost_log_) return LostLog();
  GNEISS_ASSIGN_OR_RETURN(const FetchResponse response,
                          channel_.Call<FetchResponse>(MakeRequest(), time_max));
  if (const Status taken = Take(response); !taken) {
    const Errc code = taken.error().code;
    if (code == Errc::kCorrupt || code == Errc::kUnsupportedVersion) BeginAnew();
    Pause(kElectionPause);  // the answers come at once
    return std::unexpected(taken.error());
  }
  return image_;
}

FetchRequest QuorumFollower::MakeRequest() const {
  FetchRequest request = MetadataFetch(quorum_.cluster_id());
  request.replica_state.replica_id = broker_.node_id.value();
  request.max_wait_ms = static_cast<std::int32_t>(kWaitMax.count());
  request.max_bytes = kAnswerBytesMax;
  auto& log = request.topics.front().partitions.front();
  log.current_leader_epoch = leader_epoch_.value();
  log.fetch_offset = next_.value();
  log.last_fetched_epoch = last_epoch_.value();
  log.high_watermark = high_watermark_.value();
  return request;
}

Status QuorumFollower::Take(const FetchResponse& response) {
  CHECK(!has_lost_log_) << "another log must never be applied";
  caught_up_ = false;  // until an answer says so
  if (response.error_code == ToWire(ErrorCode::kInconsistentClusterId)) channel_.Disconnect();
  if (response.error_code != 0) return RefusedWith(response.error_code);
  if (response.responses.empty() || response.responses.front().partitions.empty()) {
    return Fail(Errc::kMalformed, "a controller's response lacks the metadata log");
  }
  const FetchResponse::PartitionData& log = response.responses.front().partitions.front();
  NoteLeader(response, log);
  switch (protocol::ErrorCodeFromWire(log.error_code)) {
    case ErrorCode::kNone:
      break;
    case ErrorCode::kFencedLeaderEpoch:
      return {};  // the next request names the present one
    case ErrorCode::kNotLeaderOrFollower:
      Pause(kElectionPause);
      return {};
    case ErrorCode::kUnknownLeaderEpoch:
      // One that others have replaced without its knowledge would tell an older state.
      channel_.Disconnect();
      return Fail(Errc::kUnknownLeaderEpoch,
                  "the controller is behind this broker's metadata; if the controllers were "
                  "reformatted, restart the broker");
    default:
      return RefusedWith(log.error_code);
  }
  const bool has_snapshot = log.snapshot_id.end_offset >= 0;
  // All that was read is committed, and that does not change.
  if (log.diverging_epoch.end_offset >= 0 ||
      (has_snapshot && Offset(log.snapshot_id.end_offset) < next_)) {
    return NoteOtherLog();
  }
  if (has_snapshot) return LoadSnapshot(log.snapshot_id);
  GNEISS_RETURN_IF_ERROR(TakeRecords(log));
  // It was exchanged while it was read anew.
  if (caught_up_ && next_ < known_end_) return NoteOtherLog();
  return {};
}

Status QuorumFollower::NoteOtherLog() {
  caught_up_ = false;
  if (stays_with_log_) {
    has_lost_log_ = true;
    return LostLog();
  }
  LOG(WARNING) << "metadata: the controllers have a different log than before; reloading it";
  BeginAnew();
  known_end_ = Offset(0);
  return {};
}

void QuorumFollower::NoteLeader(const FetchResponse& response,
                                const FetchResponse::PartitionData& log) {
  const BrokerId leader(log.current_leader.leader_id);
  leader_epoch_ = std::max(leader_epoch_, LeaderEpoch(log.current_leader.leader_epoch));
  const bool leads = log.error_code != ToWire(ErrorCode::kNotLeaderOrFollower) &&
                     (leader.value() < 0 || leader == channel_.controller());
  if (leads) return;
  channel_.Disconnect();
  const auto found = std::ranges::find(response.node_endpoints, leader.value(),
                                       &FetchResponse::NodeEndpoint::node_id);
  if (found == response.node_endpoints.end()) return;  // then it is looked for
  quorum_.Note({leader, {found->host, static_cast<std::uint16_t>(found->port)}});
}

Status QuorumFollower::TakeRecords(const FetchResponse::PartitionData& log) {
  high_watermark_ = Offset(log.high_watermark);
  const SharedBytes bytes = log.records ? log.records->Contiguous() : SharedBytes();
  GNEISS_ASSIGN_OR_RETURN(const ReadBatches read,
                          ApplyBatches(bytes.view(), high_watermark_, fold_, &broker_));
  if (read.next) {
    CHECK_LE(*read.next, high_watermark_) << "uncommitted metadata were applied";
    next_ = *read.next;
    last_epoch_ = read.epoch;
    image_ = fold_.Publish();
  } else if (!bytes.empty()) {
    Pause(kCommitPause);
  }
  known_end_ = std::max(known_end_, next_);
  caught_up_ = high_watermark_ >= Offset(0) && next_ >= high_watermark_;
  return {};
}

Status QuorumFollower::LoadSnapshot(const FetchResponse::SnapshotId& id) {
  CHECK_GE(Offset(id.end_offset), next_) << "a snapshot would undo applied metadata";
  const Offset last(id.end_offset - 1);
  MetadataFold fold;
  std::string rest;  // the beginning of a batch that the next piece goes on with
  for (std::int64_t position = 0;;) {
    GNEISS_ASSIGN_OR_RETURN(const auto piece, FetchPiece(id, position));
    if (!piece) return {};
    const SharedBytes bytes = piece->unaligned_records.Contiguous();
    rest += bytes.text();
    position += static_cast<std::int64_t>(bytes.size());
    constexpr Offset kAll(std::numeric_limits<std::int64_t>::max());
    GNEISS_ASSIGN_OR_RETURN(const ReadBatches read,
                            ApplyBatches(AsBytes(rest), kAll, fold, &broker_, last));
    rest.erase(0, read.bytes);
    if (position >= piece->size) break;
    if (bytes.empty()) return Fail(Errc::kCorrupt, "a controller's snapshot ends early");
  }
  if (!rest.empty()) return Fail(Errc::kCorrupt, "a controller's snapshot ends within a record");
  GNEISS_RETURN_IF_ERROR(fold.CheckComplete());
  fold_ = std::move(fold);
  image_ = fold_.Publish();
  next_ = Offset(id.end_offset);
  last_epoch_ = LeaderEpoch(id.epoch);
  VLOG(1) << "metadata: snapshot read end=" << id.end_offset;
  return {};
}

Result<std::optional<FetchSnapshotResponse::PartitionSnapshot>> QuorumFollower::FetchPiece(
    const FetchResponse::SnapshotId& id, std::int64_t position) {
  FetchSnapshotRequest request;
  if (std::string known = quorum_.cluster_id(); !known.empty())
    request.cluster_id = std::move(known);
  request.replica_id = broker_.node_id.value();
  request.max_bytes = kAnswerBytesMax;
  auto& topic = request.topics.emplace_back();
  topic.name = kMetadataTopic;
  auto& wanted = topic.partitions.emplace_back();
  wanted.current_leader_epoch = leader_epoch_.value();
  wanted.snapshot_id.end_offset = id.end_offset;
  wanted.snapshot_id.epoch = id.epoch;
  wanted.position = position;
  GNEISS_ASSIGN_OR_RETURN(const FetchSnapshotResponse response,
                          channel_.Call<FetchSnapshotResponse>(request, kSilenceMax));
  if (response.error_code != 0 || response.topics.empty() ||
      response.topics.front().partitions.empty()) {
    return Fail(Errc::kMalformed, "a controller's response lacks the snapshot");
  }
  const auto& piece = response.topics.front().partitions.front();
  if (piece.error_code == 0) return piece;
  // It was replaced by a newer one, or another controller leads: the next fetch tells.
  VLOG(1) << "metadata: no snapshot: " << ToString(protocol::ErrorCodeFromWire(piece.error_code));
  Pause(kElectionPause);
  return std::nullopt;
}

void QuorumFollower::BeginAnew() {
  fold_ = MetadataFold();
  next_ = Offset(0);
  last_epoch_ = LeaderEpoch(0);
}

void QuorumFollower::Pause(milliseconds time) {
  const MutexLock lock(mutex_);
  if (!stopping_) stop_.WaitFor(mutex_, time);
}

void QuorumFollower::Stop() {
  {
    const MutexLock lock(mutex_);
    stopping_ = true;
  }
  stop_.NotifyAll();
  channel_.Stop();
}

}  // namespace gneiss::server
