// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "server/net/client/channel.h"
#include "server/upstream/offsets/offsets_client.h"
#include "server/upstream/proxy/proxy_parts.h"

namespace gneiss::server {

// A mirror partition for which offsets are stored, none of them above `end`.
struct PositionTarget {
  Uuid topic_id;
  Offset end;
};
using PositionTargets = std::map<TopicPartition, PositionTarget>;

// ShareOffsetCopier stores the start offsets of upstream's share groups. It never takes a group
// back behind what it has consumed here. Threads: one at a time; it blocks.
class ShareOffsetCopier {
 public:
  explicit ShareOffsetCopier(const ProxyParts& parts) : parts_(parts) {}

  // False: the group has no offsets in `targets`, or a warning says why they are not copied.
  Result<bool> Copy(client::Channel& coordinator, const std::string& group,
                    const PositionTargets& targets);

  using Starts = std::vector<CopiedPosition>;

  // What Copy would store for a group that is new here.
  Result<Starts> Describe(client::Channel& coordinator, const std::string& group,
                          const PositionTargets& targets) const;

 private:
  void ReportSkipped(const std::string& group, const std::string& reason) const;

  const ProxyParts& parts_;
  std::map<std::tuple<std::string, Uuid, PartitionId>, Offset> last_copied_;
};

}  // namespace gneiss::server
