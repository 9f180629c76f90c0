// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "engine/api/metadata_log.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"

namespace gneiss::server {

// How far a broker that ran alone has come on its way into a cluster (server/broker/join).
//
// ON DISK: the properties "join", "NAME:VALUE,...", and "join.topics", "OLD_ID:NEW_ID,...", of the
// metadata log. Empty: nothing is under way.
struct JoinState {
  // ON DISK: never renumber.
  enum class Step : std::uint8_t {
    kNone = 0,
    kMakeTopics = 1,  // in the cluster; the data are the broker's own, as they were
    kMoveData = 2,    // to these topics: nobody can use them before that is done
    kMoveGroups = 3,  // the data are the cluster's, but for the offsets of groups
    kKeepImage = 4,   // the metadata log has still what the broker knew alone
  };
  Step step = Step::kNone;
  std::string cluster_id{};
  BrokerId node{-1};
  std::int64_t broker_epoch = -1;  // of the registration with which the topics were made
  ProducerId producers_from{0};    // nobody else is given these ids
  std::map<Uuid, Uuid> topics{};   // the ids that they have had, and those in the cluster

  bool operator==(const JoinState&) const = default;
};

// Errors are sentences for an operator.
Result<JoinState> ReadJoinState(engine::MetadataLog& log);
// As the properties that say it.
std::map<std::string, std::string> PropertiesOf(const JoinState& state);
Status WriteJoinState(engine::MetadataLog& log, const JoinState& state);

// The topics that a broker has not taken into the cluster: what the disks have of them goes. It
// stays on record after the join, since a crash may interrupt that.
//
// ON DISK: the property "join.left", "ID,...", of the metadata log.
std::set<Uuid> TopicsLeftBehind(engine::MetadataLog& log);  // those that are readable
Status NoteTopicsLeftBehind(engine::MetadataLog& log, const std::set<Uuid>& topics);

}  // namespace gneiss::server
