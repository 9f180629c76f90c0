// SPDX-License-Identifier: Apache-2.0
#include "server/backup/saved_offsets.h"

#include <algorithm>
#include <future>
#include <map>
#include <set>

#include "protocol/base/backoff.h"
#include "server/backup/undo_plan.h"
#include "server/base/internal_topic_names.h"
#include "server/base/text.h"
#include "server/cluster/controller/undo_source.h"
#include "server/config/tiering_rules.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/coordinator/group/offsets/upstream_group.h"
#include "server/coordinator/group/share/share_group_api.h"
#include "server/metadata/metadata_source.h"
#include "server/metadata/remote_configs.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {
namespace {

using DeletionNotes = std::map<std::string, engine::DeletionNote>;  // by topic

Status CheckCoordinator(ErrorCode error) {
  if (error == ErrorCode::kNone || error == ErrorCode::kGroupIdNotFound) return {};
  return Fail(Errc::kNotLeader, "the group coordinator returned " + std::string(ToString(error)));
}

Status NoteCommitted(const GroupCoordinator& groups, const std::string& group,
                     DeletionNotes& notes) {
  const FetchedOffsets fetched = groups.FetchAllOffsets(group);
  for (const FetchedOffset& one : fetched.offsets) {
    if (one.offset && notes.contains(one.tp.topic))
      notes[one.tp.topic].offsets.push_back(
          {group, false, one.tp.partition, one.offset->offset, one.offset->metadata});
  }
  return CheckCoordinator(fetched.error);
}

Status NoteShareStarts(OffsetsClient& offsets, const TopicImage& topic, const std::string& group,
                       engine::DeletionNote& note) {
  std::vector<CursorKey> keys;
  for (std::int32_t i = 0; i < std::ssize(topic.partitions); ++i)
    keys.push_back({{topic.name, PartitionId(i)}, topic.id});
  GNEISS_ASSIGN_OR_RETURN(const auto starts, offsets.ReadShareStarts(group, keys));
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (starts[i] >= Offset(0))
      note.offsets.push_back({group, true, keys[i].tp.partition, starts[i]});
  }
  return {};
}

engine::RemoteTopicId RemoteIdOf(const MetadataImage& image, const TopicImage& topic) {
  return {topic.id, TierEpochOf(image.Configs(ConfigResourceType::kTopic, topic.name))};
}

// With the appends that were under way, and also those that only acks=1 has acknowledged yet.
void NoteLogEnds(const PartitionTable& partitions, const TopicImage& topic,
                 engine::DeletionNote& note) {
  std::vector<std::pair<PartitionPtr, std::future<Status>>> syncs;
  for (std::int32_t i = 0; i < std::ssize(topic.partitions); ++i) {
    const PartitionPtr led = partitions.Find(topic.name, PartitionId(i));
    if (led == nullptr) continue;
    std::promise<Status> promise;
    syncs.emplace_back(led, promise.get_future());
    led->log->Sync(
        [done = std::move(promise)](Status synced) mutable { done.set_value(std::move(synced)); });
  }
  for (auto& [led, synced] : syncs) {
    synced.wait();  // after a failure nothing is under way either
    note.log_ends[led->tp.partition] = led->log->offsets().log_end;
  }
}

// A repeated undo must not rewind a share group.
Status SetMissingShareStarts(OffsetsClient& offsets, const std::string& group,
                             const std::vector<CopiedPosition>& starts) {
  std::vector<CursorKey> keys;
  for (const CopiedPosition& start : starts) keys.push_back(start.key);
  GNEISS_ASSIGN_OR_RETURN(const auto present, offsets.ReadShareStarts(group, keys));
  const auto is_set = [](Offset start) { return start >= Offset(0); };
  return std::ranges::all_of(present, is_set) ? Status() : offsets.SetShareStarts(group, starts);
}

}  // namespace

Status SaveGroupOffsets(Broker& broker, OffsetsClient& offsets, engine::ObjectStore& store,
                        std::span<const std::string> topics) {
  const MetadataImagePtr image = broker.metadata().image();
  engine::DeletionNote empty;
  if (const auto internal = image->FindTopic(kOffsetsTopic))
    empty.coordinator_count = static_cast<std::int32_t>(internal->partitions.size());
  for (std::int32_t i = 0; i < empty.coordinator_count; ++i) {
    if (broker.partitions().Find(kOffsetsTopic, PartitionId(i)) != nullptr)
      empty.coordinators.insert(i);
  }
  DeletionNotes notes;
  for (const std::string& name : topics) {
    if (image->FindTopic(name) != nullptr) notes[name] = empty;
  }
  const TimePoint deadline = Clock::System().Now() + std::chrono::seconds(3);
  Backoff poll(std::chrono::milliseconds(5), std::chrono::milliseconds(100));
  GroupList list = broker.groups().List();
  while (list.error == ErrorCode::kCoordinatorLoadInProgress && poll.Sleep(deadline))
    list = broker.groups().List();
  GNEISS_RETURN_IF_ERROR(CheckCoordinator(list.error));
  for (const ListedGroup& one : list.groups) {
    if (one.type != kShareGroupType) {
      GNEISS_RETURN_IF_ERROR(NoteCommitted(broker.groups(), one.group, notes));
      continue;
    }
    const ShareGroupPartitions shared = broker.groups().SharePartitions(one.group);
    GNEISS_RETURN_IF_ERROR(CheckCoordinator(shared.error));
    for (auto& [name, note] : notes) {
      if (const auto topic = image->FindTopic(name); shared.topics.contains(topic->id))
        GNEISS_RETURN_IF_ERROR(NoteShareStarts(offsets, *topic, one.group, note));
    }
  }
  for (auto& [name, note] : notes) {
    const auto topic = image->FindTopic(name);
    NoteLogEnds(broker.partitions(), *topic, note);
    note.replication_factor = ReplicationFactorOf(*topic);
    GNEISS_RETURN_IF_ERROR(engine::WriteDeletionNote(store, name, RemoteIdOf(*image, *topic),
                                                     broker.config().node_id, note));
  }
  return {};
}

Status RemoveDeletionNotes(Broker& broker, engine::ObjectStore& store,
                           std::span<const std::string> topics) {
  const MetadataImagePtr image = broker.metadata().image();
  for (const std::string& name : topics) {
    if (const auto topic = image->FindTopic(name))
      GNEISS_RETURN_IF_ERROR(engine::RemoveDeletionNote(store, name, RemoteIdOf(*image, *topic),
                                                        broker.config().node_id));
  }
  return {};
}

Result<protocol::BackupResponse> RestoreGroupOffsets(const MetadataImage& image,
                                                     OffsetsClient& offsets,
                                                     const engine::RemoteTier& tier,
                                                     const std::string& topic,
                                                     std::span<const std::string> groups) {
  ConfigMap configs = image.Configs(ConfigResourceType::kTopic, topic);
  const auto source = ParseUndoSource(configs[kRemoteSourceConfig]);
  const auto target = image.FindTopic(topic);
  if (!source || target == nullptr) return Fail(Errc::kNotFound, "No undo fills this topic.");
  GNEISS_ASSIGN_OR_RETURN(const auto note,
                          engine::ReadDeletionNotes(*tier.store(), source->name, source->topic));
  protocol::BackupResponse response;
  if (!note) return response;
  GNEISS_ASSIGN_OR_RETURN(const auto bucket, engine::BucketRestore::Open(tier.store(), tier.url()));
  GNEISS_ASSIGN_OR_RETURN(const auto stored, InspectSource(bucket, source->topic));
  // By group and kind. An earlier attempt to delete the topic may have left a second, lower offset.
  std::map<std::pair<std::string, bool>, std::map<PartitionId, CopiedPosition>> saved;
  for (const auto& one : note->offsets) {
    const auto index = static_cast<std::size_t>(one.partition.value());
    if (index >= stored.size()) continue;
    const CopiedPosition position{{{topic, one.partition}, target->id},
                                  std::min(one.offset, stored[index].stored.end),
                                  one.metadata};
    auto& known =
        saved[{one.group, one.is_share_group}].emplace(one.partition, position).first->second;
    if (known.offset < position.offset) known = position;
  }
  const std::set<std::string> allowed(groups.begin(), groups.end());
  if (std::erase_if(saved, [&](const auto& one) { return !allowed.contains(one.first.first); }) > 0)
    response.problems.emplace_back(
        "the offsets of some groups are not restored: that needs Read on them");
  for (const auto& [key, by_partition] : saved) {
    const auto& [group, is_share_group] = key;
    std::vector<CopiedPosition> positions;
    for (const auto& [partition, position] : by_partition) positions.push_back(position);
    const Status set =
        is_share_group ? SetMissingShareStarts(offsets, group, positions)
                       : offsets.CommitCopiedPositions(group, positions, kRestoredOffsetsMemberId);
    if (!set && set.error().code != Errc::kAlreadyExists) return std::unexpected(set.error());
    if (set) {
      response.groups.push_back(group);
    } else {
      response.problems.push_back("the offsets of group " + Quotable(group) +
                                  " are not restored: " + set.error().detail);
    }
  }
  return response;
}

}  // namespace gneiss::server
