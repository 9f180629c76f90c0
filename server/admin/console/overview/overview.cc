// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/overview/overview.h"

#include <sys/stat.h>

#include <set>
#include <utility>

#include "server/admin/console/json_api.h"
#include "server/admin/console/overview/resources.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server::console {
namespace {

// Directories that share a volume count once.
DiskSpace ReadDiskSpace(const engine::Engine& engine) {
  DiskSpace space;
  std::set<dev_t> volumes;
  for (const engine::LogDirUsage& directory : engine.LogDirs()) {
    struct stat status{};
    if (!directory.online || ::stat(directory.path.c_str(), &status) != 0) continue;
    if (!volumes.insert(status.st_dev).second) continue;
    space.total_bytes += directory.total_bytes;
    space.free_bytes += directory.usable_bytes;
  }
  return space;
}

CounterReading ReadCounters(const Broker& broker, const std::vector<const LoopMetrics*>& loops) {
  CounterReading reading{.time = broker.clock().Now(),
                         .timestamp = broker.clock().WallMs(),
                         .disk = ReadDiskSpace(broker.engine())};
  const ServedTopics topics = broker.partitions().Topics(SIZE_MAX);
  for (const auto& [name, traffic] : topics.shown) {
    const Traffic totals{.records_in = static_cast<double>(traffic->produced_records.value()),
                         .bytes_in = static_cast<double>(traffic->produced_bytes.value()),
                         .bytes_out = static_cast<double>(traffic->fetched_bytes.value())};
    if (totals.bytes_in + totals.bytes_out > 0) reading.topics.emplace(name, totals);
  }
  for (const LoopMetrics* const loop : loops) {
    for (std::size_t api = 0; api < loop->apis().size(); ++api) {
      reading.requests += loop->of(api).requests.value();
      if (loop->apis()[api].key != ApiKey::kProduce) continue;
      for (std::size_t i = 0; i < LatencyHistogram::kBuckets; ++i) {
        reading.produce_latency[i] += loop->of(api).handling.bucket(i);
      }
    }
  }
  return reading;
}

ConsoleHandler WithReader(std::function<JsonResult(ClusterReader&)> resource) {
  return [resource = std::move(resource)](const ConsoleRequest& request) {
    ClusterReader reader(request);
    const JsonResult result = resource(reader);
    if (!reader.status()) return JsonResponse(std::unexpected(reader.status().error()));
    return JsonResponse(result);
  };
}

}  // namespace

void Overview::AddRoutes(ConsoleRoutes& routes) {
  routes.Get("/topics", WithReader([this](auto& reader) { return GetTopics(reader, history_); }));
  routes.Get("/topics/{topic}",
             WithReader([this](auto& reader) { return GetTopic(reader, history_); }));
  routes.Post("/topics", ConsoleAction::kCreateTopic, WithReader(PostTopic));
  routes.Get("/groups", WithReader([this](auto& reader) { return GetGroups(reader, stalls_); }));
  routes.Get("/groups/{group}",
             WithReader([this](auto& reader) { return GetGroup(reader, stalls_); }));
  routes.Post("/groups/{group}/offsets", ConsoleAction::kResetOffsets, WithReader(PostOffsets));
  routes.Get("/cluster", WithReader([this](auto& reader) { return GetCluster(reader, quorum_); }));
  routes.Post("/topics/{topic}/configs", ConsoleAction::kAlterConfigs,
              WithReader(PostTopicConfigs));
  routes.Post("/topics/{topic}/records/delete", ConsoleAction::kDeleteRecords,
              WithReader(PostRecordsDeletion));
  routes.Post("/topics/{topic}/delete", ConsoleAction::kDeleteTopic, WithReader(PostTopicDeletion));
  routes.Post("/groups/{group}/delete", ConsoleAction::kDeleteGroup, WithReader(PostGroupDeletion));
  routes.Get("/brokers/{broker}/configs", WithReader(GetBrokerConfigs));
  routes.Get("/acls", WithReader(GetAcls));
  routes.Get("/users", WithReader(GetUsers));
  routes.Get("/history", [this](const ConsoleRequest& request) {
    if (request.access.MayCluster(AclOperation::kDescribe)) return JsonResponse(history_.ToJson());
    return JsonResponse(KafkaFailure(protocol::ErrorCode::kClusterAuthorizationFailed,
                                     "the history needs Describe on the cluster"));
  });
}

void Overview::Start(const Broker& broker, std::vector<const LoopMetrics*> loops) {
  worker_.Start([this, &broker, loops = std::move(loops)] {
    do {
      history_.Add(ReadCounters(broker, loops));
    } while (worker_.Sleep(kSampleInterval));
  });
}

void Overview::Stop() {
  worker_.Stop();
  quorum_.Join();
}

}  // namespace gneiss::server::console
