// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/json/object.hpp>

#include "server/admin/console/overview/cluster_reader.h"
#include "server/admin/console/overview/history.h"
#include "server/admin/console/overview/quorum_probe.h"
#include "server/admin/console/overview/stall_tracker.h"

// One function per route; docs/console-api.md describes them.
namespace gneiss::server::console {

using JsonResult = Result<boost::json::object>;

JsonResult GetTopics(ClusterReader& reader, const History& history);
JsonResult GetTopic(ClusterReader& reader, const History& history);
JsonResult PostTopic(ClusterReader& reader);
JsonResult GetGroups(ClusterReader& reader, StallTracker& stalls);
JsonResult GetGroup(ClusterReader& reader, StallTracker& stalls);
JsonResult PostOffsets(ClusterReader& reader);
JsonResult GetCluster(ClusterReader& reader, QuorumProbe& quorum);

JsonResult PostTopicConfigs(ClusterReader& reader);
JsonResult GetBrokerConfigs(ClusterReader& reader);
JsonResult PostRecordsDeletion(ClusterReader& reader);
JsonResult PostTopicDeletion(ClusterReader& reader);
JsonResult PostGroupDeletion(ClusterReader& reader);
JsonResult GetAcls(ClusterReader& reader);
JsonResult GetUsers(ClusterReader& reader);

}  // namespace gneiss::server::console
