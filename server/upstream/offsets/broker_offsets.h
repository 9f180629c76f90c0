// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include <map>
#include <optional>
#include "server/coordinator/group/offsets/offset_store.h"
#include "server/coordinator/group/protocol/group_api.h"
#include "server/upstream/offsets/offsets_client.h"

namespace gneiss::server {

struct BrokerConfig;
class Controller;
class GroupCoordinator;
class LiveTasks;
class MetadataSource;
class PeerCalls;
class SharePersister;

// BrokerOffsets is the OffsetsClient of a broker. It calls its own group coordinator directly, and
// those of other brokers with OffsetFetch and OffsetCommit requests.
// Threads: as OffsetsClient; it has none of its own.
class BrokerOffsets final : public OffsetsClient {
 public:
  // All of it outlives the last call.
  struct Parts {
    const BrokerConfig& config;
    MetadataSource& metadata;
    Controller& controller;
    GroupCoordinator& groups;
    SharePersister& share_persister;
    PeerCalls* peers;  // null on a standalone broker
    LiveTasks& tasks;
    boost::asio::any_io_executor loop;  // on which the offsets topic is created
  };
  explicit BrokerOffsets(Parts parts);

  // Running and later calls fail with kShuttingDown instead of waiting.
  void Stop();

  Result<std::vector<StoredCursor>> ReadCursors(const std::vector<CursorKey>& keys) override;
  std::vector<Status> CommitCursors(const std::vector<CursorCommit>& commits) override;
  Status CommitCopiedPositions(const std::string& group,
                               const std::vector<CopiedPosition>& positions,
                               const char* member_id) override;
  Status RewindGroups(const std::vector<CopiedPosition>& ends) override;
  Result<std::vector<Offset>> ReadShareStarts(const std::string& group,
                                              const std::vector<CursorKey>& keys) override;
  Status SetShareStarts(const std::string& group,
                        const std::vector<CopiedPosition>& starts) override;

 private:
  struct Waits;
  using FoundOffsets = std::vector<std::optional<CommittedOffset>>;

  // Calls `start` with a callback for a Result<T>, and waits for that or for Stop.
  template <class T, class Start>
  Result<T> Await(Start start);
  template <class Call>
  Result<typename Call::Reply> CallPeer(BrokerId broker, Call call);

  Result<BrokerId> FindCoordinator(const std::string& group);
  Result<protocol::ErrorCode> AlterShareOffsets(const std::string& group,
                                                const std::vector<CopiedPosition>& starts);
  Result<std::map<std::string, std::string>> ListGroups();  // their protocol types, by name
  Status RewindShareGroup(const std::string& group, const std::vector<CopiedPosition>& ends);
  Result<FoundOffsets> FetchChunk(std::span<const CursorKey> keys);
  std::vector<Status> Commit(const std::string& group, CommitRequest request);
  Result<std::vector<protocol::ErrorCode>> CommitChunk(const std::string& group,
                                                       const CommitRequest& request);

  const Parts parts_;
  const std::shared_ptr<Waits> waits_;  // shared with callbacks, which may run after Stop
};

}  // namespace gneiss::server
