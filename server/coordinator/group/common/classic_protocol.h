// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "server/coordinator/group/common/group_responses.h"
#include "server/coordinator/group/protocol/group_api.h"

namespace gneiss::server {

// JoinGroup, SyncGroup, Heartbeat and LeaveGroup, for the group types that accept them.
// Threads: under the shard's mutex.
class ClassicProtocol {
 public:
  virtual ~ClassicProtocol() = default;

  virtual void Join(const std::string& name, JoinRequest request, Responder<JoinResult> respond,
                    Deliveries& out) = 0;
  virtual void Sync(const std::string& name, const SyncRequest& request,
                    Responder<SyncResult> respond, Deliveries& out) = 0;
  virtual void Heartbeat(const std::string& name, const GenerationIdentity& caller,
                         Responder<ErrorCode> respond, Deliveries& out) = 0;
  virtual void Leave(const std::string& name, const std::vector<MemberIdentity>& members,
                     Responder<LeaveResult> respond, Deliveries& out) = 0;
};

}  // namespace gneiss::server
