// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "server/coordinator/group/common/group_table.h"
#include "server/coordinator/group/share/share_group.h"
#include "server/coordinator/share/state/share_persister.h"

namespace gneiss::server {

// What share groups depend on. Any thread may call them.
struct ShareGroupSources {
  std::function<std::shared_ptr<const GroupTopics>()> topics;  // never null
  std::function<ShareMembershipConfig(const std::string& group)> settings;
  SharePersister& persister;
  ResolveShareStarts resolve_starts{};
};

// ShareGroupType runs the ShareGroup state machines of one shard. Their state runs ahead of the
// log, so responses and requests to the share coordinator wait until the log has caught up.
// Threads: under the shard's mutex.
class ShareGroupType final : public GroupType {
 public:
  ShareGroupType(GroupTable& groups, ShareGroupSources sources)
      : groups_(groups), sources_(std::move(sources)) {}

  std::set<std::int16_t> RawRecordTypes() const override { return ShareGroupRecordTypes(); }
  std::unique_ptr<GroupState> Restore(const std::string& name,
                                      const ReplayedGroup& replayed) override;
  EncodedChanges Encode(const std::string& name, const GroupRecordKeys& keys) const override;
  void Tick(GroupEntry& group, Deliveries& out) override;
  // Deletes the group's state in the share coordinator first. If that fails, the group remains.
  void Delete(GroupTable& groups, GroupEntry& group, Responder<ErrorCode> respond,
              Deliveries& out) override;

  void Heartbeat(const std::string& name, const ShareHeartbeatRequest& request,
                 Responder<ShareHeartbeatResult> respond, Deliveries& out);
  ShareGroupDescription Describe(const std::string& name) const;
  // Empty if there is no such share group.
  ShareGroupPartitions Partitions(const std::string& name) const;
  // Creates the group if it does not exist.
  void AlterOffsets(const std::string& name, const ShareStartOffsets& offsets,
                    Responder<ShareOffsetsResult> respond, Deliveries& out);
  void DeleteOffsets(const std::string& name, const std::set<Uuid>& topics,
                     Responder<ShareOffsetsResult> respond, Deliveries& out);

 private:
  // Runs under the mutex. Unless the result has an error, the group still exists.
  using ChangeDone = std::move_only_function<void(ShareOffsetsResult, Deliveries&)>;
  struct PendingChange;

  ShareGroupContext ContextOf(const std::string& name, const GroupTopics& topics) const;
  ShareOffsetsResult CheckOffsetsChange(const std::string& name,
                                        const ShareStartOffsets& altered = {}) const;
  ChangeDone RespondWithOffsets(const std::string& name, ShareStateErrors refused,
                                Responder<ShareOffsetsResult> respond);
  // Writes the group's changes. `done` runs, without the mutex, when they are durable or have
  // failed.
  void Flush(GroupEntry& group, Responder<ErrorCode> done, Deliveries& out);
  void BeginChange(GroupEntry& group, ShareStateChange change, ChangeDone done, Deliveries& out);
  // These two run without the mutex.
  void SubmitChange(const std::shared_ptr<PendingChange>& pending, ErrorCode write_error);
  void CompleteChange(PendingChange& pending);

  GroupTable& groups_;
  const ShareGroupSources sources_;
};

}  // namespace gneiss::server
