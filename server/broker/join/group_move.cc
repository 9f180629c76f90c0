// SPDX-License-Identifier: Apache-2.0
#include "server/broker/join/group_move.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <future>
#include <optional>
#include <set>

#include <glog/logging.h>

#include "protocol/base/clock.h"
#include "protocol/error_codes.h"
#include "protocol/messages/alter_share_group_offsets.h"
#include "server/broker/join/own_retention.h"
#include "server/cluster/controller/join_state.h"
#include "server/cluster/controller/log_replay.h"
#include "server/coordinator/group/offsets/upstream_group.h"
#include "server/coordinator/group/records/group_replay.h"
#include "server/coordinator/runtime/coordinator_log.h"
#include "server/coordinator/share/share_state_shard.h"
#include "server/coordinator/share/state/state_merge.h"
#include "server/metadata/metadata_image.h"
#include "server/metadata/topic_link.h"
#include "server/net/client/calls/find_coordinator.h"
#include "server/net/client/calls/offset_commit.h"
#include "server/net/client/retry.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;

// The topic may have to be made, and its partitions to find their leaders.
constexpr std::chrono::seconds kCoordinatorMax{60};
constexpr std::chrono::milliseconds kNoCoordinatorPause{100};

// Any broker knows it; this one has a connection to itself at least.
Result<BrokerId> FindCoordinator(const GroupMove::Cluster& cluster, const std::string& group) {
  GNEISS_ASSIGN_OR_RETURN(const auto found,
                          cluster.brokers.To(cluster.self).Call(client::FindCoordinator{group}));
  if (found.error_code == 0) return BrokerId(found.node_id);
  return Fail(Errc::kNotFound,
              std::string(ToString(protocol::ErrorCodeFromWire(found.error_code))));
}

// As one who is not in the group. Offsets of topics that the cluster does not have are left out.
// Those that still follow upstream's go with kCopiedOffsetsMemberId, the others with no member id.
client::OffsetCommit RequestFor(
    const std::string& group, const std::string& member_id, const MetadataImage& image,
    const std::vector<std::pair<TopicPartition, CommittedOffset>>& offsets) {
  client::OffsetCommit request{.group = group, .member_id = member_id};
  for (const auto& [tp, committed] : offsets) {
    const auto topic = image.FindTopic(tp.topic);
    if (topic == nullptr) continue;
    const bool is_copied = committed.is_copied && ReadTopicLink(image, tp.topic).IsCopy();
    if (is_copied != (member_id == kCopiedOffsetsMemberId)) continue;
    request.partitions.push_back(
        {tp, committed.offset, kNoLeaderEpoch, committed.metadata, topic->id});
  }
  return request;
}

// Nothing: it has worked. Else why it has to be tried again.
std::optional<std::string> TryToCommit(const GroupMove::Cluster& cluster,
                                       const client::OffsetCommit& request) {
  const Result<BrokerId> coordinator = FindCoordinator(cluster, request.group);
  if (!coordinator) return coordinator.error().detail;
  const auto response = cluster.brokers.To(*coordinator).Call(request);
  if (!response) return response.error().detail;
  const ErrorCode error = client::FirstError(*response);
  switch (error) {
    case ErrorCode::kNone:
      return std::nullopt;
    case ErrorCode::kUnknownMemberId:
    case ErrorCode::kIllegalGeneration:
    case ErrorCode::kRebalanceInProgress:
      return "it has members there: stop them until this broker has joined";
    default:
      return std::string(ToString(error));
  }
}

std::vector<ShareStateResult> SubmitAndWait(SharePersister& persister,
                                            std::vector<ShareStateRequest> requests) {
  std::promise<std::vector<ShareStateResult>> promise;
  auto future = promise.get_future();
  persister.SubmitAll(std::move(requests),
                      [answer = std::move(promise)](std::vector<ShareStateResult> results) mutable {
                        answer.set_value(std::move(results));
                      });
  return future.get();
}

// Submits `writes` with the epochs that their share partitions have in the cluster.
ErrorCode CopyShareStates(SharePersister& persister, std::vector<ShareStateRequest> writes) {
  std::vector<ShareStateRequest> reads;
  reads.reserve(writes.size());
  for (const auto& write : writes) reads.push_back({ShareStateOperation::kReadSummary, write.key});
  const std::vector<ShareStateResult> summaries = SubmitAndWait(persister, std::move(reads));
  for (std::size_t i = 0; i < writes.size(); ++i) {
    if (summaries[i].error != ErrorCode::kNone) return summaries[i].error;
    writes[i].state.state_epoch = summaries[i].state.state_epoch;
    writes[i].state.state_id = summaries[i].state.state_id;
    writes[i].state.log_epoch = summaries[i].state.log_epoch;
    writes[i].state.leader_epoch = std::max(summaries[i].state.leader_epoch, 0);
  }
  for (const ShareStateResult& written : SubmitAndWait(persister, std::move(writes))) {
    if (written.error != ErrorCode::kNone) return written.error;
  }
  return ErrorCode::kNone;
}

// As TryToCommit. The start offsets are set through the group coordinator, which would otherwise
// initialize the share partitions again when a member joins. They go in one request, since it
// refuses them once a member has joined.
std::optional<std::string> TryToMoveShareGroup(const GroupMove::Cluster& cluster,
                                               const std::string& group,
                                               const std::map<TopicPartition, ShareState>& states) {
  protocol::AlterShareGroupOffsetsRequest request;
  request.group_id = group;
  std::vector<ShareStateRequest> writes;
  for (const auto& [tp, state] : states) {
    const auto topic = cluster.metadata.image()->FindTopic(tp.topic);
    if (topic == nullptr) continue;
    if (request.topics.empty() || request.topics.back().topic_name != tp.topic) {
      request.topics.emplace_back().topic_name = tp.topic;
    }
    request.topics.back().partitions.push_back({tp.partition.value(), state.start_offset});
    if (state.batches.empty()) continue;
    writes.push_back({ShareStateOperation::kWrite, {group, topic->id, tp.partition}, state});
  }
  const Result<BrokerId> coordinator = FindCoordinator(cluster, group);
  if (!coordinator) return coordinator.error().detail;
  const auto response =
      cluster.brokers.To(*coordinator).Call<protocol::AlterShareGroupOffsetsResponse>(request);
  if (!response) return response.error().detail;
  ErrorCode error = protocol::ErrorCodeFromWire(response->error_code);
  if (error == ErrorCode::kNonEmptyGroup)
    return "it has members there: stop them until this broker has joined";
  if (error == ErrorCode::kGroupIdNotFound)
    return "a group of another type has its id there: delete that";
  if (error == ErrorCode::kNone) error = client::FirstError(response->responses);
  if (error == ErrorCode::kNone)
    error = CopyShareStates(*cluster.share_persister, std::move(writes));
  if (error == ErrorCode::kNone) return std::nullopt;
  return std::string(ToString(error));
}

Status RetryMove(const std::string& group,
                 const std::function<std::optional<std::string>()>& attempt) {
  return client::Retry({kCoordinatorMax, {kNoCoordinatorPause, kNoCoordinatorPause}},
                       [&]() -> Status {
                         const auto why = attempt();
                         if (!why) return {};
                         return Fail(Errc::kTimedOut, "the offsets of group " + group +
                                                          " cannot be committed in the cluster (" +
                                                          *why + "). Then start the broker again");
                       });
}

}  // namespace

Result<std::unique_ptr<GroupMove>> GroupMove::Begin(engine::Engine& engine) {
  GNEISS_ASSIGN_OR_RETURN(const JoinState state, ReadJoinState(engine.metadata_log()));
  if (state.step != JoinState::Step::kMoveGroups) return nullptr;
  std::unique_ptr<GroupMove> move(new GroupMove(engine));
  GNEISS_RETURN_IF_ERROR(move->ReadAll());
  return move;
}

Status GroupMove::ReadAll() {
  GNEISS_ASSIGN_OR_RETURN(const MetadataSnapshots::Replayed local,
                          ReplayLog(engine_.metadata_log()));
  for (const auto& [name, topic] : local.image->topics()) {
    if (!IsInternalTopic(name)) continue;
    for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
      const TopicPartition tp{name, PartitionId(static_cast<std::int32_t>(i))};
      GNEISS_ASSIGN_OR_RETURN(const auto log, engine_.OpenPartition(tp, topic->id, kKeepRecords));
      old_.push_back({tp, topic->id});
      if (name == kOffsetsTopic) GNEISS_RETURN_IF_ERROR(Read(*log));
      if (name == kShareStateTopic) GNEISS_RETURN_IF_ERROR(ReadShareGroups(*log, *local.image));
    }
  }
  return {};
}

Status GroupMove::Read(const engine::PartitionLog& log) {
  GroupReplay replay;
  GNEISS_RETURN_IF_ERROR(
      ForEachBatch(log, [&](const records::RecordBatchView& batch) { return replay.Add(batch); }));
  for (const auto& [name, replayed] : replay.Take()) {
    Group group{.name = name, .offsets = {}};
    replayed.offsets.ForEach(
        [&](const std::string& topic, PartitionId partition, const CommittedOffset& offset) {
          group.offsets.emplace_back(TopicPartition{topic, partition}, offset);
        });
    if (!group.offsets.empty()) groups_.push_back(std::move(group));
  }
  return {};
}

Status GroupMove::ReadShareGroups(const engine::PartitionLog& log, const MetadataImage& local) {
  GNEISS_ASSIGN_OR_RETURN(StoredShareStates states, ReadShareStates(log));
  for (auto& [key, stored] : states) {
    const auto topic = local.FindTopic(key.topic_id);
    if (topic == nullptr) continue;
    share_groups_[key.group_id][{topic->name, key.partition}] = std::move(stored.state);
  }
  return {};
}

Status GroupMove::Finish(const Cluster& cluster) {
  for (const Group& group : groups_) {
    for (const char* const member_id : {"", kCopiedOffsetsMemberId}) {
      const client::OffsetCommit request =
          RequestFor(group.name, member_id, *cluster.metadata.image(), group.offsets);
      if (request.partitions.empty()) continue;
      GNEISS_RETURN_IF_ERROR(RetryMove(group.name, [&] { return TryToCommit(cluster, request); }));
    }
  }
  for (auto& [group, states] : share_groups_) {
    // The epochs by which a leader would notice a power cut do not move to the cluster.
    for (auto& [tp, state] : states) {
      const PartitionPtr local = cluster.partitions->FindReplica(tp.topic, tp.partition);
      if (local == nullptr || local->config->link.IsCopy()) continue;
      const std::int64_t log_end = local->log->offsets().log_end.value();
      if (ShareStateEnd(state) > log_end) TruncateShareState(state, log_end);
    }
    GNEISS_RETURN_IF_ERROR(
        RetryMove(group, [&] { return TryToMoveShareGroup(cluster, group, states); }));
  }
  GNEISS_RETURN_IF_ERROR(DropOld(*cluster.metadata.image()));
  LOG(INFO) << "joining: done groups=" << groups_.size() + share_groups_.size();
  return {};
}

// After the first write a crash changes nothing yet: the next start reads these partitions again.
Status GroupMove::DropOld(const MetadataImage& cluster) {
  // A broker that has been a member before may have opened the cluster's own by these ids.
  std::erase_if(old_, [&](const Old& old) { return cluster.FindTopic(old.topic_id) != nullptr; });
  std::set<Uuid> topics;
  for (const Old& old : old_) topics.insert(old.topic_id);
  engine::MetadataLog& log = engine_.metadata_log();
  GNEISS_RETURN_IF_ERROR(NoteTopicsLeftBehind(log, topics));
  GNEISS_ASSIGN_OR_RETURN(JoinState state, ReadJoinState(log));
  state.step = JoinState::Step::kKeepImage;
  GNEISS_RETURN_IF_ERROR(WriteJoinState(log, state));
  for (const Old& old : old_) engine_.DropPartition(old.tp, old.topic_id);
  return {};
}

}  // namespace gneiss::server
