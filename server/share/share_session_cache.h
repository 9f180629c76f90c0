// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"
#include "server/base/error_mapping.h"

namespace gneiss::server {

inline constexpr std::int32_t kInitialShareEpoch = 0;
inline constexpr std::int32_t kFinalShareEpoch = -1;

struct ShareTopicPartition {
  Uuid topic_id;
  PartitionId partition;
  auto operator<=>(const ShareTopicPartition&) const = default;
};

struct ShareSessionKey {
  std::string group;
  std::string member;
  auto operator<=>(const ShareSessionKey&) const = default;
};

struct ShareSessionUpdate {
  std::int32_t epoch = kInitialShareEpoch;
  std::vector<ShareTopicPartition> added{};
  std::vector<ShareTopicPartition> forgotten{};
  std::weak_ptr<const void> connection{};
};

// Sorted. Shared with the requests in progress, and replaced when it changes.
using ShareSessionPartitions = std::shared_ptr<const std::vector<ShareTopicPartition>>;

// ShareSessionCache holds the share sessions of a broker (KIP-932): for each member its next epoch
// and the partitions that it fetches. Sessions are never evicted. Threads: one at a time.
class ShareSessionCache {
 public:
  struct Limits {
    std::size_t sessions = 0;
    std::size_t partitions = 0;  // of all sessions together
  };
  explicit ShareSessionCache(Limits limits) : limits_(limits) {}

  // Opens or advances a session. An error leaves it unchanged, and so does the final epoch: the
  // session keeps its share partitions loaded until its last acknowledgements are applied.
  std::expected<ShareSessionPartitions, ErrorCode> Update(const ShareSessionKey& key,
                                                          ShareSessionUpdate update);
  void Remove(const ShareSessionKey& key);
  // Removes the sessions whose connection has closed.
  std::map<ShareSessionKey, ShareSessionPartitions> RemoveDisconnected();

  bool HasGroup(const std::string& group) const;
  bool empty() const { return sessions_.empty(); }

 private:
  struct Session {
    std::int32_t next_epoch = 0;
    ShareSessionPartitions partitions;
    std::weak_ptr<const void> connection;
  };

  const Limits limits_;
  std::map<ShareSessionKey, Session> sessions_;
  std::size_t partition_count_ = 0;
};

}  // namespace gneiss::server
