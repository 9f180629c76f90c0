// SPDX-License-Identifier: Apache-2.0
#include "server/seed/seeder.h"

#include <algorithm>
#include <future>

#include <glog/logging.h>

#include "server/base/burst_log.h"
#include "server/metadata/metadata_source.h"
#include "server/registry/service/registry_config.h"
#include "server/replica/partitions/partition_table.h"
#include "server/seed/apply.h"
#include "server/seed/format/reader.h"

namespace gneiss::seed {
namespace {

// Otherwise a power cut could lose records after the marker is gone.
Status SyncLogs(const server::Broker& broker) {
  std::vector<std::future<Status>> results;
  const server::MetadataImagePtr image = broker.metadata().image();
  for (const auto& [name, topic] : image->topics()) {
    for (std::int32_t index = 0; index < std::ssize(topic->partitions); ++index) {
      const auto partition = broker.partitions().Find(name, PartitionId(index));
      if (partition == nullptr || partition->log->offsets().log_end == Offset(0)) continue;
      std::promise<Status> promise;
      results.push_back(promise.get_future());
      partition->log->Sync([done = std::move(promise)](Status status) mutable {
        done.set_value(std::move(status));
      });
    }
  }
  for (std::future<Status>& result : results) GNEISS_RETURN_IF_ERROR(result.get());
  return {};
}

// An export has the registry as its topic, whose records must come before those that need them.
// Returns how many there are.
std::size_t MoveSchemasTopicFirst(Seed& seed, const std::string& name) {
  const auto others = std::ranges::stable_partition(
      seed.records, [&](const Record& record) { return record.topic == name; });
  return seed.records.size() - others.size();
}

}  // namespace

Result<std::unique_ptr<Seeder>> Seeder::Prepare(const SeedOptions& options,
                                                const Directories& directories) {
  auto seeder = std::make_unique<Seeder>();
  GNEISS_ASSIGN_OR_RETURN(seeder->seed_, ReadSeed(options.path));
  for (const std::string& warning : seeder->seed_.warnings)
    LOG_BURST(WARNING, "seed") << ": " << warning;
  if (!options.is_on_copy) {
    GNEISS_ASSIGN_OR_RETURN(seeder->marker_, SeedMarker::Create(directories));
  }
  return seeder;
}

Status Seeder::Apply(const server::Broker& broker, server::RequestSender& sender) {
  server::InternalClient client(sender, {.client_id = "gneiss-seed", .is_broker = true});
  const Target target{broker, client};
  GNEISS_ASSIGN_OR_RETURN(const auto config,
                          server::ReadRegistryConfig(broker.config().static_values));
  const std::size_t registry_records =
      config.enabled ? MoveSchemasTopicFirst(seed_, config.topic) : 0;
  const std::span<const Record> all = seed_.records;
  GNEISS_RETURN_IF_ERROR(CreateTopics(seed_, target));
  const server::MetadataImagePtr created = broker.metadata().image();
  GNEISS_RETURN_IF_ERROR(SuspendRecordChecks(seed_, target));
  GNEISS_RETURN_IF_ERROR(ProduceRecords(all.first(registry_records), target));
  GNEISS_RETURN_IF_ERROR(RegisterSchemas(seed_, target));
  GNEISS_RETURN_IF_ERROR(SerializeRecords(seed_, config.topic, target));
  GNEISS_RETURN_IF_ERROR(ProduceRecords(all.subspan(registry_records), target));
  GNEISS_RETURN_IF_ERROR(ResumeRecordChecks(seed_, *created, target));
  GNEISS_RETURN_IF_ERROR(CommitOffsets(seed_, target));
  if (marker_ != nullptr) {
    GNEISS_RETURN_IF_ERROR(SyncLogs(broker));
    GNEISS_RETURN_IF_ERROR(marker_->Commit());
  }
  LOG(INFO) << "seed: applied topics=" << seed_.topics.size() << " records=" << seed_.records.size()
            << " offsets=" << seed_.offsets.size() << " schemas=" << seed_.schemas.size();
  return {};
}

}  // namespace gneiss::seed
