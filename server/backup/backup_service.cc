// SPDX-License-Identifier: Apache-2.0
#include "server/backup/backup_service.h"

#include <algorithm>
#include <utility>

#include "protocol/backup_actions.h"
#include "protocol/base/backoff.h"
#include "server/backup/saved_offsets.h"
#include "server/backup/undo_plan.h"
#include "server/cluster/controller/tiering_plan.h"
#include "server/metadata/remote_configs.h"
#include "server/net/dispatch/broker.h"
#include "server/remote/catalog_metadata.h"
#include "server/remote/tiered_storage.h"

namespace gneiss::server {
namespace {

void NoteUnfinishedUndos(const MetadataImage& image,
                         std::vector<engine::PartitionBackup>& backups) {
  for (engine::PartitionBackup& one : backups) {
    const ConfigMap& configs = image.Configs(ConfigResourceType::kTopic, one.tp.topic);
    if (one.problem.empty() && configs.contains(kRemoteReplacingConfig))
      one.problem =
          "producers wait for an undo: run it again with --replace, or remove the topic's "
          "gneiss.remote.replacing";
    if (one.problem.empty() && configs.contains(kRemoteSourceConfig))
      one.problem =
          "its undo is not finished: run it again, or remove the topic's gneiss.remote.source";
  }
}

}  // namespace

protocol::BackupResponse BackupService::Serve(const protocol::BackupRequest& request) {
  constexpr std::size_t kNamesMax = 100'000;
  if (request.job != 0) return jobs_.Poll(request.action, request.job);
  if (request.topics.size() + request.groups.size() > kNamesMax)
    return BackupError(protocol::ErrorCode::kInvalidRequest, "More than 100000 topics and groups.");
  return jobs_.Start(request.action, std::bind_front(&BackupService::Execute, this, request));
}

void BackupService::Stop() {
  jobs_.RequestStop();
  tier_.Stop();
  jobs_.Stop();
}

Result<protocol::BackupResponse> BackupService::Execute(const protocol::BackupRequest& request,
                                                        const GoesOn& goes_on) {
  using enum protocol::BackupAction;
  using Kind = engine::UndoSource::Kind;
  const auto action = static_cast<protocol::BackupAction>(request.action);
  const std::string topic = request.topics.empty() ? "" : request.topics.front();
  switch (action) {
    case kStatus:
    case kUndoStatus:
    case kUpload:
    case kVerify:
    case kVerifyAllBytes:
      return ServePartitions(request, goes_on);
    case kPrepareDeletion:
      return ServeDeletion(request, goes_on);
    case kCancelDeletion:
      RefuseAppends(request.topics, std::nullopt);
      GNEISS_RETURN_IF_ERROR(RemoveDeletionNotes(broker_, *tier_.store(), request.topics));
      return Response();
    case kPlanUndoDeleted:
      return PlanUndo(*broker_.metadata().image(), tier_, topic, Kind::kCurrent);
    case kPlanUndoExpired:
      return PlanUndo(*broker_.metadata().image(), tier_, topic, Kind::kExpired);
    case kPlanUndoReplaced:
      return PlanUndo(*broker_.metadata().image(), tier_, topic, Kind::kReplaced);
    case kRestoreOffsets:
      return RestoreGroupOffsets(*broker_.metadata().image(), offsets_, tier_, topic,
                                 request.groups);
    case kTakeBack:
    case kForceTakeBack:
      return TakeBack(action == kForceTakeBack);
  }
  return Fail(Errc::kInvalidArgument, "Unknown action.");
}

protocol::BackupResponse BackupService::ServePartitions(const protocol::BackupRequest& request,
                                                        const GoesOn& goes_on) {
  using enum protocol::BackupAction;
  using Kind = engine::BackupRequest::Kind;
  const auto action = static_cast<protocol::BackupAction>(request.action);
  engine::BackupRequest work{.topics = {request.topics.begin(), request.topics.end()}};
  if (action == kUpload || action == kPrepareDeletion) work.kind = Kind::kUpload;
  if (request.awaits_transactions) work.unstable = engine::BackupRequest::Unstable::kAwaited;
  if (action == kPrepareDeletion) work.unstable = engine::BackupRequest::Unstable::kUploaded;
  if (action == kVerify || action == kVerifyAllBytes) work.kind = Kind::kVerify;
  if (action == kVerifyAllBytes) work.depth = engine::CheckDepth::kAllBytes;
  for (const std::int64_t id : request.producer_ids) work.producers.emplace(id);

  Response response;
  if (work.producers.empty() && action != kPrepareDeletion && !request.awaits_transactions) {
    const bool is_known = work.kind == Kind::kStatus && tier_.CheckWritable();
    if (const Status synced = is_known ? Status() : SyncCatalog(); !synced)
      response.problems.push_back(synced.error().detail);
    AddDeletedTopics(*tier_.catalog(), response);
  }
  std::vector<engine::PartitionBackup> backups = tier_.Serve(work, goes_on);
  if (action == kUndoStatus) {
    for (engine::PartitionBackup& backup : backups) backup.gaps = backup.import_gaps;
  } else if (work.producers.empty() && !request.awaits_transactions) {
    NoteUnfinishedUndos(*broker_.metadata().image(), backups);
    AddTopicsWithoutBackup(work.topics, backups);
  }
  AddPartitions(backups, response);
  return response;
}

// Every broker names all of them, since they may have no leader.
void BackupService::AddTopicsWithoutBackup(const std::set<std::string>& wanted,
                                           std::vector<engine::PartitionBackup>& backups) const {
  const MetadataImagePtr image = broker_.metadata().image();
  for (const auto& [name, topic] : image->topics()) {
    if ((!wanted.empty() && !wanted.contains(name)) || IsInBucket(*image, name)) continue;
    for (std::int32_t i = 0; i < std::ssize(topic->partitions); ++i)
      backups.push_back({{name, PartitionId(i)}});
  }
}

bool BackupService::IsInBucket(const MetadataImage& image, const std::string& topic) const {
  const BrokerConfig& config = broker_.config();
  return image.FindTopic(topic) != nullptr &&
         remote::RemoteUseOf(config, topic, remote::TopicConfigIn(config, image, topic)) !=
             engine::RemoteUse::kNone;
}

// Another broker may be about to write or repair the catalog.
Status BackupService::SyncCatalog() {
  const TimePoint deadline = Clock::System().Now() + std::chrono::seconds(2);
  for (Backoff backoff(std::chrono::milliseconds(50), std::chrono::milliseconds(500));;) {
    Status synced = tier_.SyncCatalog();
    if (synced || tier_.is_detached() || jobs_.is_stopping() || !backoff.Sleep(deadline))
      return synced;
  }
}

Result<protocol::BackupResponse> BackupService::TakeBack(bool is_forced) {
  const engine::RemoteMembership own = remote::MembershipOf(*broker_.metadata().image());
  GNEISS_ASSIGN_OR_RETURN(const auto bucket,
                          engine::BucketRestore::Open(tier_.store(), tier_.url()));
  const engine::RemoteOwner present = bucket.catalog().head.owner;
  if (!own.owner || own.is_detached || own.owner->id != present.id)
    return Fail(Errc::kInvalidArgument,
                "These brokers have never owned the bucket, or are a copy of its owner.");
  if (present.generation <= own.owner->generation) return Response();
  GNEISS_ASSIGN_OR_RETURN(const bool is_alive,
                          is_forced ? Result<bool>(false) : bucket.IsOwnerAlive());
  if (is_alive)
    return Fail(Errc::kInvalidArgument,
                "The broker that has taken the bucket is running. Stop it, or add --force.");
  GNEISS_RETURN_IF_ERROR(
      remote::SetRemoteOwner(broker_.controller(), {present.id, present.generation + 1}));
  return Response();
}

}  // namespace gneiss::server
