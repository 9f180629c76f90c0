// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "engine/api/engine.h"
#include "protocol/base/result.h"
#include "server/config/broker_config.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {

class BackupService;
class ClientTelemetry;
class DelayService;
class DeletedNames;
class FetchMemoryBudget;
class FetchSessionCache;
class GroupCoordinator;
class KeyIndexer;
class PartitionTable;
class PeerCalls;
class ProducerIdAllocator;
class SchemaRegistry;
class SchemasLeader;
class ShareCoordinator;
class SharePartitionManager;
class SharePersister;
class TransactionCoordinator;
class TransactionMarkers;
class Upstream;

// Broker is the composition root: it builds the parts, starts them in order and stops them in
// reverse. Handlers reach every part through it.
// Threads: the accessors any, once Start has returned.
class Broker : public ApiServer {
 public:
  Broker* AsBroker() final { return this; }

  virtual const std::string& cluster_id() const = 0;
  virtual engine::Engine& engine() const = 0;
  virtual DeletedNames& deleted_names() const = 0;
  virtual PartitionTable& partitions() const = 0;
  virtual GroupCoordinator& groups() const = 0;
  virtual ShareCoordinator& share_coordinator() const = 0;
  virtual SharePartitionManager& share_partitions() const = 0;
  virtual SharePersister& share_persister() const = 0;
  virtual TransactionCoordinator& transactions() const = 0;
  virtual FetchMemoryBudget& fetch_memory() const = 0;
  virtual FetchSessionCache& fetch_sessions() const = 0;
  virtual ProducerIdAllocator& producer_ids() const = 0;
  virtual ClientTelemetry& telemetry() const = 0;
  virtual TransactionMarkers& transaction_markers() const = 0;
  virtual PeerCalls* peer_calls() const { return nullptr; }  // null: standalone
  virtual Upstream* upstream() const { return nullptr; }     // null: none is configured
  virtual BackupService* backup() const { return nullptr; }  // null: no tiered storage
  virtual KeyIndexer* key_indexer() const { return nullptr; }
  virtual const DelayService* delays() const { return nullptr; }
  virtual SchemaRegistry* schema_registry() const { return nullptr; }  // null: off
  virtual SchemasLeader* schemas_leader() const { return nullptr; }

  // Whether key stores and credentials can be read if the broker has these listeners, and `own` as
  // its dynamic settings. Blocks. An error is a sentence.
  virtual Status CheckSecurity(const std::vector<ListenerConfig>& /*listeners*/,
                               const ConfigMap& /*own*/) const {
    return Fail(Errc::kInvalidArgument, "the listeners of this broker cannot change");
  }
};

}  // namespace gneiss::server
