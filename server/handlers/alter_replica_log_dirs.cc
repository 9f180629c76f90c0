// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/alter_replica_log_dirs.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/api/partition_places.h"
#include "server/base/error_mapping.h"
#include "server/cluster/controller/topic_name.h"
#include "server/config/log_dirs.h"
#include "server/handlers/common/change_log.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/claim.h"
#include "server/replica/partitions/partition_lookup.h"

namespace gneiss::server {
namespace {

using protocol::AlterReplicaLogDirsRequest;
using protocol::AlterReplicaLogDirsResponse;

// A partition of a topic, and which of the request's directories it is to go to. Small: a request
// may name millions.
struct Wish {
  std::int32_t partition;
  std::uint32_t dir;
  auto operator<=>(const Wish&) const = default;
};

// By topic, each partition once: of several directories for one the last counts. Borrows names.
std::map<std::string_view, std::vector<Wish>> WishesOf(const AlterReplicaLogDirsRequest& request) {
  std::map<std::string_view, std::vector<Wish>> wishes;
  for (std::uint32_t dir = 0; dir < request.dirs.size(); ++dir) {
    for (const auto& topic : request.dirs[dir].topics) {
      std::vector<Wish>& of_topic = wishes[topic.name];
      for (const std::int32_t partition : topic.partitions) of_topic.push_back({partition, dir});
    }
  }
  for (auto& [topic, of_topic] : wishes) {
    std::ranges::sort(of_topic, std::greater());
    const auto repeated = std::ranges::unique(of_topic, {}, &Wish::partition);
    of_topic.erase(repeated.begin(), repeated.end());
    std::ranges::reverse(of_topic);
  }
  return wishes;
}

// The log directories as they are when the request comes.
class LogDirs {
 public:
  explicit LogDirs(const Broker& broker)
      : usages_(broker.engine().LogDirs()),
        cordoned_(CordonedDirs(broker.config(), *broker.metadata().image())) {
    for (std::size_t i = 0; i < usages_.size(); ++i)
      by_name_.emplace(LogDirName(usages_[i].path), i);
  }

  struct Found {
    ErrorCode error = ErrorCode::kNone;
    std::size_t index = 0;
  };
  Found Find(const std::string& name) const {
    const auto found = by_name_.find(name);
    if (found == by_name_.end()) return {.error = ErrorCode::kLogDirNotFound};
    const std::size_t index = found->second;
    if (!usages_[index].online) return {.error = ErrorCode::kKafkaStorageError};
    if (cordoned_.at(index)) return {.error = ErrorCode::kInvalidReplicaAssignment};
    return {.index = index};
  }

 private:
  const std::vector<engine::LogDirUsage> usages_;
  const std::vector<bool> cordoned_;
  std::map<std::string, std::size_t> by_name_;
};

// Kafka keeps the older code in this one answer.
ErrorCode AsHere(ErrorCode code) {
  return code == ErrorCode::kNotLeaderOrFollower ? ErrorCode::kReplicaNotAvailable : code;
}

// For a partition that is not there, if it can ever be.
void Prefer(engine::PartitionPlaces& places, std::string_view topic, PartitionId partition,
            std::size_t directory) {
  if (partition.value() < 0 || !CheckTopicName(topic)) return;
  places.PreferDirectory({std::string(topic), partition}, directory);
}

// Blocks: wishes go on record.
AlterReplicaLogDirsResponse Alter(const Broker& broker, const AlterReplicaLogDirsRequest& request) {
  const LogDirs log_dirs(broker);
  std::vector<LogDirs::Found> targets;
  for (const auto& dir : request.dirs) targets.push_back(log_dirs.Find(dir.path));
  const PartitionFinder finder(broker.partitions(), broker.metadata().image(),
                               broker.config().node_id);
  engine::PartitionPlaces& places = broker.engine().places();
  AlterReplicaLogDirsResponse response;
  std::vector<engine::PartitionPlaces::PartitionToMove> moves;
  std::vector<std::pair<std::size_t, std::size_t>> answers;  // of each move: topic, partition
  for (const auto& [topic, wishes] : WishesOf(request)) {
    auto& result = response.results.emplace_back();
    result.topic_name = topic;
    for (const Wish& wish : wishes) {
      const LogDirs::Found& target = targets[wish.dir];
      const PartitionId partition(wish.partition);
      auto& answer = result.partitions.emplace_back();
      answer.partition_index = wish.partition;
      answer.error_code = ToWire(target.error);
      if (target.error != ErrorCode::kNone) continue;
      const PartitionLookup found = finder.FindReplica(topic, partition);
      answer.error_code = ToWire(AsHere(found.error));
      if (found.partition != nullptr) {
        moves.push_back({found.partition->tp, found.partition->topic_id, target.index});
        answers.emplace_back(response.results.size() - 1, result.partitions.size() - 1);
      } else if (found.error == ErrorCode::kUnknownTopicOrPartition ||
                 found.error == ErrorCode::kNotLeaderOrFollower) {
        Prefer(places, topic, partition, target.index);
      }
    }
  }
  const std::vector<Status> moved = places.MovePartitions(moves);
  for (std::size_t i = 0; i < moves.size(); ++i) {
    if (moved[i]) continue;
    const auto [topic, partition] = answers[i];
    response.results[topic].partitions[partition].error_code =
        ToWire(ToKafka(moved[i].error().code));
  }
  return response;
}

}  // namespace

boost::asio::awaitable<AlterReplicaLogDirsHandler::Response> AlterReplicaLogDirsHandler::Handle(
    RequestContext& ctx, Request request) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kAlter)) {
    Response response;
    for (const auto& [topic, wishes] : WishesOf(request)) {
      auto& result = response.results.emplace_back();
      result.topic_name = topic;
      for (const Wish& wish : wishes) {
        result.partitions.push_back(
            {wish.partition, ToWire(ErrorCode::kClusterAuthorizationFailed)});
      }
    }
    co_return response;
  }
  auto work = [&broker = ctx.broker(), request]() { return Alter(broker, request); };
  Response response =
      co_await ctx.broker().queues().all_log_dirs().Run(std::move(work), KeptClaimOf(ctx));
  LogChanges(ctx, request, response);
  co_return response;
}

}  // namespace gneiss::server
