// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/base/uuid.h"
#include "server/registry/service/registry_config.h"
#include "server/registry/store/records.h"

namespace gneiss::protocol {
struct SyncSchemasResponse;
}

namespace gneiss::server {

class Broker;
class PeerCalls;

// How far the schemas topic has been applied.
struct SchemasPosition {
  Uuid topic_id{};  // zero: there is no topic
  Offset offset{0};
  LeaderEpoch last_fetched_epoch = kNoLeaderEpoch;

  bool operator==(const SchemasPosition&) const = default;
};

// SchemasTopic creates, reads and appends to the schemas topic, whichever broker leads it.
// Threads: any but an event loop.
class SchemasTopic {
 public:
  struct Parts {
    RegistryConfig config;
    Broker& broker;    // outlives it
    PeerCalls* peers;  // likewise; null: standalone
  };
  struct Fetched {
    std::vector<SharedBytes> batches;
    SchemasPosition next;
    bool is_at_end = false;
    Offset clean_offset;  // log compaction may have removed tombstones below it
  };
  // Of an append. Only fetching its records shows that they are committed.
  enum class Outcome : std::uint8_t { kAppended, kRejected, kUnknown };

  explicit SchemasTopic(Parts parts) : parts_(std::move(parts)) {}

  const RegistryConfig& config() const { return parts_.config; }
  Uuid id() const;  // zero: there is no topic
  LeaderEpoch leader_epoch() const;
  bool HasEnoughBrokers() const;  // for the replication factor; true when standalone
  // Whether this broker leads the topic and nothing is committed beyond `position`.
  bool IsLocalEnd(const SchemasPosition& position) const;
  // kInvalidArgument if the topic's configuration could lose schemas.
  Status CheckWritable() const;

  Status Create() const;
  // kOutOfRange: the log has diverged from what was read up to `from`.
  Result<Fetched> Fetch(const SchemasPosition& from) const;
  // An error is one that retrying at once would not cure.
  Result<Outcome> Append(const SchemasPosition& at,
                         const std::vector<registry::StoreRecord>& records) const;
  void Stop() const;

 private:
  Result<protocol::SyncSchemasResponse> Sync(
      const SchemasPosition& position, const std::vector<registry::StoreRecord>& records) const;

  const Parts parts_;
};

}  // namespace gneiss::server
