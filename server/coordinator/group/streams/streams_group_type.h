// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "server/config/streams_group_config.h"
#include "server/coordinator/group/common/group_table.h"
#include "server/coordinator/group/streams/streams_group_api.h"

namespace gneiss::server {

struct StreamsGroupContext;

struct StreamsGroupSources {
  std::function<std::shared_ptr<const GroupTopics>()> topics;  // never null
  std::function<StreamsGroupConfig(const std::string& group)> config;
};

// StreamsGroupType runs the StreamsGroup state machines of one shard. Their state runs ahead of the
// log, so every response waits until the log has caught up. Threads: under the shard's mutex.
class StreamsGroupType final : public GroupType {
 public:
  StreamsGroupType(GroupTable& groups, StreamsGroupSources sources)
      : groups_(groups), sources_(std::move(sources)) {}

  std::set<std::int16_t> RawRecordTypes() const override;
  std::unique_ptr<GroupState> Restore(const std::string& name,
                                      const ReplayedGroup& replayed) override;
  EncodedChanges Encode(const std::string& name, const GroupRecordKeys& keys) const override;
  void Tick(GroupEntry& group, Deliveries& out) override;

  void Heartbeat(const StreamsHeartbeatRequest& request, Responder<StreamsHeartbeatResult> respond,
                 Deliveries& out);
  StreamsGroupDescription Describe(const std::string& name) const;

 private:
  StreamsGroupContext Context(const std::string& name) const;
  StreamsHeartbeatResult Create(const StreamsHeartbeatRequest& request, Deliveries& out);
  void NoteChanges(GroupEntry& group);

  GroupTable& groups_;
  const StreamsGroupSources sources_;
};

}  // namespace gneiss::server
