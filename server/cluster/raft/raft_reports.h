// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/messages/describe_quorum.h"
#include "server/cluster/raft/metadata_feed.h"
#include "server/cluster/raft/raft_driver.h"
#include "server/cluster/raft/voter_changes.h"

namespace gneiss::server {

// All but leader_changes.
RaftStatus ReportRaftStatus(const RaftDriver& driver);

protocol::DescribeQuorumResponse DescribeRaftQuorum(const protocol::DescribeQuorumRequest& request,
                                                    const RaftDriver& driver,
                                                    const VoterChanges& changes,
                                                    const MetadataFeed& feed);

}  // namespace gneiss::server
