// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/offsets/broker_offsets.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <utility>

#include <glog/logging.h>

#include "protocol/base/mutex.h"
#include "protocol/messages/alter_share_group_offsets.h"
#include "protocol/messages/list_groups.h"
#include "server/base/loops/live_tasks.h"
#include "server/base/text.h"
#include "server/cluster/controller/internal_topics.h"
#include "server/cluster/member/peer_calls.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/coordinator/group/offsets/upstream_group.h"
#include "server/coordinator/runtime/java_string.h"
#include "server/coordinator/share/state/share_persister.h"
#include "server/metadata/metadata_source.h"
#include "server/net/client/calls/offset_commit.h"
#include "server/net/client/calls/offset_fetch.h"
#include "server/net/client/retry.h"

namespace gneiss::server {
namespace {

// A commit is one batch. This many offsets with 4 KB of metadata fit the default max.message.bytes.
constexpr std::size_t kOffsetsPerChunk = 200;

template <class T>
std::span<const T> ChunkAt(const std::vector<T>& all, std::size_t begin) {
  return std::span(all).subspan(begin, std::min(kOffsetsPerChunk, all.size() - begin));
}

boost::asio::awaitable<void> CreateOffsetsTopic(Controller* controller, const BrokerConfig* config,
                                                MetadataImagePtr image,
                                                std::move_only_function<void(Status)> done) {
  Status created =
      co_await EnsureInternalTopic(*controller, *config, std::move(image), kOffsetsTopic);
  done(std::move(created));
}

Status CoordinatorStatus(ErrorCode error) {
  if (error == ErrorCode::kNone) return {};
  if (error == kStaleCursorError) {
    return Fail(Errc::kFencedProducer, "another broker or an operator has committed the cursor");
  }
  std::string detail = "the group coordinator returned " + std::string(ToString(error));
  if (error == ErrorCode::kGroupAuthorizationFailed ||
      error == ErrorCode::kTopicAuthorizationFailed) {
    detail += "; add the brokers' principal to super.users";
  }
  return Fail(Errc::kNotLeader, std::move(detail));
}

StoredCursor ToStoredCursor(const CursorKey& key, const std::optional<CommittedOffset>& stored) {
  if (!stored || (!stored->topic_id.IsZero() && stored->topic_id != key.topic_id)) return {};
  CursorMetadata metadata = ParseCursorMetadata(stored->metadata).value_or(CursorMetadata());
  StoredCursor cursor{.offset = stored->offset,
                      .leader_epoch = stored->leader_epoch,
                      .serial = metadata.serial,
                      .state = std::move(metadata.state)};
  if (metadata.offset != kNoOffset && metadata.offset != stored->offset) {
    cursor.reset_from = metadata.offset;
  }
  return cursor;
}

}  // namespace

struct BrokerOffsets::Waits {
  Mutex mutex;
  CondVar changed;
  bool stopped GUARDED_BY(mutex) = false;
};

BrokerOffsets::BrokerOffsets(Parts parts)
    : parts_(std::move(parts)), waits_(std::make_shared<Waits>()) {}

void BrokerOffsets::Stop() {
  const MutexLock lock(waits_->mutex);
  waits_->stopped = true;
  waits_->changed.NotifyAll();
}

template <class T, class Start>
Result<T> BrokerOffsets::Await(Start start) {
  const auto stopping = [] { return Fail(Errc::kShuttingDown, "the broker is stopping"); };
  {
    const MutexLock lock(waits_->mutex);
    if (waits_->stopped) return stopping();
  }
  const auto slot = std::make_shared<std::optional<Result<T>>>();
  start([waits = waits_, slot](Result<T> result) {
    const MutexLock lock(waits->mutex);
    slot->emplace(std::move(result));
    waits->changed.NotifyAll();
  });
  const MutexLock lock(waits_->mutex);
  while (!slot->has_value() && !waits_->stopped) waits_->changed.Wait(waits_->mutex);
  if (!slot->has_value()) return stopping();
  return std::move(**slot);
}

template <class Call>
Result<typename Call::Reply> BrokerOffsets::CallPeer(BrokerId broker, Call call) {
  return Await<typename Call::Reply>(
      [&](auto done) { parts_.peers->Send(broker, std::move(call), std::move(done)); });
}

Result<BrokerId> BrokerOffsets::FindCoordinator(const std::string& group) {
  if (!parts_.groups.PartitionOf(group)) {
    GNEISS_RETURN_IF_ERROR(Await<void>([this](auto done) {
      Supervise(parts_.tasks, parts_.loop, "offsets topic",
                CreateOffsetsTopic(&parts_.controller, &parts_.config, parts_.metadata.image(),
                                   std::move(done)));
    }));
  }
  if (parts_.peers == nullptr) return parts_.config.node_id;
  const std::optional<PartitionId> partition = parts_.groups.PartitionOf(group);
  const auto topic = parts_.metadata.image()->FindTopic(kOffsetsTopic);
  if (partition && topic != nullptr) {
    const auto index = static_cast<std::size_t>(partition->value());
    if (index < topic->partitions.size() && topic->partitions[index].leader >= BrokerId(0)) {
      return topic->partitions[index].leader;
    }
  }
  return Fail(Errc::kNotLeader, "the group coordinator is not available");
}

Result<std::vector<StoredCursor>> BrokerOffsets::ReadCursors(const std::vector<CursorKey>& keys) {
  std::vector<StoredCursor> cursors;
  while (cursors.size() < keys.size()) {
    GNEISS_ASSIGN_OR_RETURN(const FoundOffsets found, FetchChunk(ChunkAt(keys, cursors.size())));
    for (const auto& stored : found)
      cursors.push_back(ToStoredCursor(keys[cursors.size()], stored));
  }
  return cursors;
}

Result<BrokerOffsets::FoundOffsets> BrokerOffsets::FetchChunk(std::span<const CursorKey> keys) {
  GNEISS_ASSIGN_OR_RETURN(const BrokerId coordinator, FindCoordinator(kUpstreamGroup));
  FoundOffsets found;
  if (coordinator != parts_.config.node_id) {
    std::vector<client::OffsetFetch::Partition> wanted;
    for (const CursorKey& key : keys) wanted.push_back({key.tp, key.topic_id});
    GNEISS_ASSIGN_OR_RETURN(const auto reply,
                            CallPeer(coordinator, client::OffsetFetch{kUpstreamGroup, wanted}));
    GNEISS_RETURN_IF_ERROR(CoordinatorStatus(client::FirstError(reply)));
    for (const auto& one : reply.partitions) {
      const CommittedOffset stored{.offset = one.offset,
                                   .leader_epoch = one.leader_epoch,
                                   .metadata = one.metadata,
                                   .topic_id = keys[found.size()].topic_id};
      found.push_back(one.offset < Offset(0) ? std::nullopt : std::optional(stored));
    }
    return found;
  }
  std::vector<TopicPartition> partitions;
  for (const CursorKey& key : keys) partitions.push_back(key.tp);
  FetchedOffsets fetched = parts_.groups.FetchOffsets(kUpstreamGroup, partitions);
  GNEISS_RETURN_IF_ERROR(CoordinatorStatus(fetched.error));
  for (FetchedOffset& one : fetched.offsets) found.push_back(std::move(one.offset));
  return found;
}

std::vector<Status> BrokerOffsets::CommitCursors(const std::vector<CursorCommit>& commits) {
  CommitRequest request;
  for (const auto& [key, cursor] : commits) {
    const CursorMetadata metadata{
        .serial = cursor.serial, .offset = cursor.offset, .state = cursor.state};
    request.items.push_back({.tp = key.tp,
                             .topic_id = key.topic_id,
                             .offset = cursor.offset,
                             .leader_epoch = cursor.leader_epoch,
                             .metadata = FormatCursorMetadata(metadata)});
  }
  return Commit(kUpstreamGroup, std::move(request));
}

Status BrokerOffsets::CommitCopiedPositions(const std::string& group,
                                            const std::vector<CopiedPosition>& positions,
                                            const char* member_id) {
  if (group == kUpstreamGroup) return {};  // upstream's own cursors
  CommitRequest request;
  request.is_copied = true;
  request.caller.identity.member_id = member_id;
  for (const auto& [key, offset, metadata] : positions) {
    // Upstream may allow more metadata. The position matters more.
    const bool fits =
        std::cmp_less_equal(JavaLength(metadata), parts_.config.offset_metadata_max_bytes);
    request.items.push_back({.tp = key.tp,
                             .topic_id = key.topic_id,
                             .offset = offset,
                             .metadata = fits ? metadata : ""});
  }
  for (const Status& status : Commit(group, std::move(request))) GNEISS_RETURN_IF_ERROR(status);
  return {};
}

Result<std::map<std::string, std::string>> BrokerOffsets::ListGroups() {
  std::map<std::string, std::string> groups;
  const auto topic = parts_.metadata.image()->FindTopic(kOffsetsTopic);
  if (topic == nullptr) return groups;
  std::set<BrokerId> coordinators;
  for (const auto& partition : topic->partitions)
    coordinators.insert(parts_.peers == nullptr ? parts_.config.node_id : partition.leader);
  for (const BrokerId coordinator : coordinators) {
    if (coordinator < BrokerId(0))
      return Fail(Errc::kNotLeader, "a group coordinator is not available");
    if (coordinator == parts_.config.node_id) {
      const auto list = parts_.groups.List();
      GNEISS_RETURN_IF_ERROR(CoordinatorStatus(list.error));
      for (const auto& one : list.groups) groups[one.group] = one.protocol_type;
      continue;
    }
    using Response = protocol::ListGroupsResponse;
    const auto send = [&](auto done) {
      parts_.peers->Send<Response>(coordinator, protocol::ListGroupsRequest(), std::move(done));
    };
    GNEISS_ASSIGN_OR_RETURN(const Response response, Await<Response>(send));
    GNEISS_RETURN_IF_ERROR(CoordinatorStatus(protocol::ErrorCodeFromWire(response.error_code)));
    for (const auto& one : response.groups) groups[one.group_id] = one.protocol_type;
  }
  return groups;
}

Status BrokerOffsets::RewindGroups(const std::vector<CopiedPosition>& ends) {
  CommitRequest request;
  request.is_copied = true;
  request.caller.identity.member_id = kRewindMemberId;
  request.caller.generation = 0;  // without one, 0.4.0 would take it for an ordinary commit
  for (const auto& [key, offset, metadata] : ends)
    request.items.push_back(
        {.tp = key.tp, .topic_id = key.topic_id, .offset = offset, .metadata = ""});
  GNEISS_ASSIGN_OR_RETURN(const auto groups, ListGroups());
  for (const auto& [group, protocol_type] : groups) {
    if (protocol_type == "share") {
      GNEISS_RETURN_IF_ERROR(RewindShareGroup(group, ends));
    } else if (group != kUpstreamGroup) {
      for (const Status& status : Commit(group, request)) GNEISS_RETURN_IF_ERROR(status);
    }
  }
  return {};
}

Status BrokerOffsets::RewindShareGroup(const std::string& group,
                                       const std::vector<CopiedPosition>& ends) {
  std::vector<CursorKey> keys;
  for (const CopiedPosition& end : ends) keys.push_back(end.key);
  GNEISS_ASSIGN_OR_RETURN(const std::vector<Offset> starts, ReadShareStarts(group, keys));
  std::vector<CopiedPosition> passed;
  for (std::size_t i = 0; i < ends.size(); ++i) {
    if (starts[i] > ends[i].offset) passed.push_back(ends[i]);
  }
  Status moved = passed.empty() ? Status() : SetShareStarts(group, passed);
  if (moved || moved.error().code != Errc::kAlreadyExists) return moved;
  LOG(WARNING) << "upstream: a share group with members is beyond a truncation; reset its offsets, "
                  "or it skips records group="
               << Quotable(group) << " partition=" << passed[0].key.tp
               << " offset=" << passed[0].offset;
  return {};
}

Result<std::vector<Offset>> BrokerOffsets::ReadShareStarts(const std::string& group,
                                                           const std::vector<CursorKey>& keys) {
  std::vector<ShareStateRequest> requests;
  for (const CursorKey& key : keys) {
    requests.push_back(
        {ShareStateOperation::kReadSummary, {group, key.topic_id, key.tp.partition}});
  }
  const auto submit = [&](auto done) {
    parts_.share_persister.SubmitAll(std::move(requests), std::move(done));
  };
  GNEISS_ASSIGN_OR_RETURN(const auto results, Await<std::vector<ShareStateResult>>(submit));
  std::vector<Offset> starts;
  for (const ShareStateResult& result : results) {
    if (result.error != ErrorCode::kNone) {
      return Fail(Errc::kNotLeader,
                  "the share coordinator returned " + std::string(ToString(result.error)));
    }
    starts.emplace_back(result.state.start_offset);
  }
  return starts;
}

Status BrokerOffsets::SetShareStarts(const std::string& group,
                                     const std::vector<CopiedPosition>& starts) {
  using enum protocol::ErrorCode;
  GNEISS_ASSIGN_OR_RETURN(const ErrorCode error, AlterShareOffsets(group, starts));
  if (client::IsOneOf(error,
                      {kNonEmptyGroup, kGroupIdNotFound, kInvalidGroupId, kUnsupportedVersion})) {
    return Fail(Errc::kAlreadyExists, std::string(ToString(error)));
  }
  return CoordinatorStatus(error);
}

// Returns the first error.
Result<ErrorCode> BrokerOffsets::AlterShareOffsets(const std::string& group,
                                                   const std::vector<CopiedPosition>& starts) {
  GNEISS_ASSIGN_OR_RETURN(const BrokerId coordinator, FindCoordinator(group));
  if (coordinator == parts_.config.node_id) {
    ShareStartOffsets offsets;
    for (const CopiedPosition& start : starts)
      offsets[{start.key.topic_id, start.key.tp.partition.value()}] = start.offset.value();
    const auto alter = [&](auto done) {
      parts_.groups.AlterShareOffsets(group, offsets, std::move(done));
    };
    GNEISS_ASSIGN_OR_RETURN(const auto result, Await<ShareOffsetsResult>(alter));
    return result.failed.empty() ? result.error : result.failed.begin()->second.error;
  }
  using Response = protocol::AlterShareGroupOffsetsResponse;
  protocol::AlterShareGroupOffsetsRequest request;
  request.group_id = group;
  for (const CopiedPosition& start : starts) {
    const TopicPartition& tp = start.key.tp;
    if (request.topics.empty() || request.topics.back().topic_name != tp.topic)
      request.topics.push_back({tp.topic, {}});
    request.topics.back().partitions.push_back({tp.partition.value(), start.offset.value()});
  }
  const auto send = [&](auto done) {
    parts_.peers->Send<Response>(coordinator, std::move(request), std::move(done));
  };
  GNEISS_ASSIGN_OR_RETURN(const Response response, Await<Response>(send));
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != 0) return protocol::ErrorCodeFromWire(partition.error_code);
    }
  }
  return protocol::ErrorCodeFromWire(response.error_code);
}

std::vector<Status> BrokerOffsets::Commit(const std::string& group, CommitRequest request) {
  const std::vector<CommitItem> items = std::exchange(request.items, {});
  std::vector<Status> statuses;
  while (statuses.size() < items.size()) {
    const std::span<const CommitItem> chunk = ChunkAt(items, statuses.size());
    request.items.assign(chunk.begin(), chunk.end());
    if (const auto codes = CommitChunk(group, request)) {
      for (const ErrorCode code : *codes) statuses.push_back(CoordinatorStatus(code));
    } else {
      statuses.resize(items.size(), std::unexpected(codes.error()));
    }
  }
  return statuses;
}

Result<std::vector<ErrorCode>> BrokerOffsets::CommitChunk(const std::string& group,
                                                          const CommitRequest& request) {
  GNEISS_ASSIGN_OR_RETURN(const BrokerId coordinator, FindCoordinator(group));
  if (coordinator != parts_.config.node_id) {
    client::OffsetCommit call{.group = group, .member_id = request.caller.identity.member_id};
    call.member_epoch = request.caller.generation;
    for (const CommitItem& item : request.items) {
      call.partitions.push_back(
          {item.tp, item.offset, item.leader_epoch, item.metadata, item.topic_id});
    }
    GNEISS_ASSIGN_OR_RETURN(const auto reply, CallPeer(coordinator, std::move(call)));
    std::vector<ErrorCode> codes;
    for (const auto& result : reply)
      codes.push_back(protocol::ErrorCodeFromWire(result.error_code));
    return codes;
  }
  // A late commit must not replace the offset of a re-created topic.
  const MetadataImagePtr image = parts_.metadata.image();
  for (const CommitItem& item : request.items) {
    if (image->FindTopic(item.topic_id) == nullptr) {
      return Fail(Errc::kNotFound, "topic " + item.tp.topic + " was deleted");
    }
  }
  return Await<std::vector<ErrorCode>>(
      [&](auto done) { parts_.groups.CommitOffsets(group, request, std::move(done)); });
}

}  // namespace gneiss::server
