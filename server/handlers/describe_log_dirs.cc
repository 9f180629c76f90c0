// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/describe_log_dirs.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/api/partition_places.h"
#include "protocol/base/clock.h"
#include "protocol/error_codes.h"
#include "server/base/limits.h"
#include "server/config/log_dirs.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_image.h"
#include "server/metadata/metadata_source.h"
#include "server/metadata/metadata_version.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/claim.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {
namespace {

using protocol::DescribeLogDirsRequest;
using protocol::DescribeLogDirsResponse;
using LogDir = protocol::DescribeLogDirsResponse::DescribeLogDirsResult;
using LogDirPartition = protocol::DescribeLogDirsResponse::DescribeLogDirsPartition;

// Topic and partition numbers that are asked for, each once.
std::map<std::string, std::vector<std::int32_t>> PartitionsAskedFor(
    const DescribeLogDirsRequest& request, const MetadataImage& image) {
  std::map<std::string, std::vector<std::int32_t>> asked;
  if (!request.topics) {
    for (const auto& [name, topic] : image.topics()) {
      std::vector<std::int32_t>& partitions = asked[name];
      for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
        partitions.push_back(static_cast<std::int32_t>(i));
      }
    }
    return asked;
  }
  for (const auto& topic : *request.topics) {
    std::vector<std::int32_t>& partitions = asked[topic.topic];
    partitions.insert(partitions.end(), topic.partitions.begin(), topic.partitions.end());
  }
  for (auto& [name, partitions] : asked) {
    std::ranges::sort(partitions);
    const auto repeated = std::ranges::unique(partitions);
    partitions.erase(repeated.begin(), repeated.end());
  }
  return asked;
}

LogDir DescribeDirectory(const engine::LogDirUsage& usage, bool cordoned) {
  LogDir dir;
  dir.log_dir = LogDirName(usage.path);
  dir.is_cordoned = cordoned;
  if (usage.online) {
    dir.total_bytes = usage.total_bytes;
    dir.usable_bytes = usage.usable_bytes;
  } else {
    dir.error_code = ToWire(protocol::ErrorCode::kKafkaStorageError);  // and nothing else is known
  }
  return dir;
}

// What Kafka calls a future replica: the copy of a partition in the directory that it moves to.
using Moves = std::map<std::pair<Uuid, PartitionId>, engine::PartitionMove>;

Moves MovesUnderWay(engine::Engine& engine) {
  Moves moves;
  for (engine::PartitionMove& move : engine.places().Moves()) {
    moves.emplace(std::pair(move.topic_id, move.tp.partition), std::move(move));
  }
  return moves;
}

LogDirPartition DescribeFuture(const engine::PartitionMove& move, const Partition& partition) {
  LogDirPartition described;
  described.partition_index = partition.tp.partition.value();
  described.partition_size = move.copied_bytes;
  described.offset_lag = partition.log->offsets().log_end - move.copied_end;
  described.is_future_key = true;
  return described;
}

// LogDirsWalk describes the log directories, some partitions at a time. It blocks, since the size
// of a log is counted from its files the first time, and others wait for the storage threads, too.
class LogDirsWalk {
 public:
  LogDirsWalk(const Broker& broker, const DescribeLogDirsRequest& request)
      : broker_(broker), moves_(MovesUnderWay(broker.engine())) {
    const MetadataImagePtr image = broker.metadata().image();
    std::vector<bool> cordoned = CordonedDirs(broker.config(), *image);
    if (broker.config().quorum && image->metadata_version() < kCordonedLogDirsSince)
      cordoned.assign(cordoned.size(), false);  // the controllers ignore it
    for (const engine::LogDirUsage& usage : broker.engine().LogDirs()) {
      response_.results.push_back(DescribeDirectory(usage, cordoned.at(response_.results.size())));
    }
    asked_ = PartitionsAskedFor(request, *image);
  }

  // False when nothing is left.
  bool Continue() {
    const TimePoint stop = Clock::System().Now() + limits::kStorageTurn;
    while (!asked_.empty() && Clock::System().Now() < stop) {
      Describe(asked_.begin()->first, asked_.begin()->second);
      asked_.erase(asked_.begin());
    }
    return !asked_.empty();
  }
  DescribeLogDirsResponse TakeResponse() { return std::move(response_); }

 private:
  void Describe(const std::string& topic, const std::vector<std::int32_t>& partitions) {
    // The partitions of one topic may lie in several directories.
    std::map<std::size_t, std::vector<LogDirPartition>> by_directory;
    for (const std::int32_t index : partitions) {
      const PartitionPtr partition =
          broker_.partitions().FindNext(cursor_, topic, PartitionId(index), /*must_lead=*/false);
      if (partition == nullptr) continue;
      const auto directory = static_cast<std::size_t>(partition->log->log_dir_index());
      LogDirPartition& described = by_directory[directory].emplace_back();
      described.partition_index = index;
      described.partition_size = partition->log->size_bytes();
      const auto move = moves_.find({partition->topic_id, partition->tp.partition});
      const bool is_under_way = move != moves_.end() && move->second.directory != directory;
      if (!is_under_way) continue;  // it may have ended since
      by_directory[move->second.directory].push_back(DescribeFuture(move->second, *partition));
    }
    for (auto& [directory, described] : by_directory) {
      if (response_.results.at(directory).error_code != 0) continue;
      auto& in_directory = response_.results.at(directory).topics.emplace_back();
      in_directory.name = topic;
      in_directory.partitions = std::move(described);
    }
  }

  const Broker& broker_;
  const Moves moves_;
  PartitionTable::Cursor cursor_;
  DescribeLogDirsResponse response_;
  std::map<std::string, std::vector<std::int32_t>> asked_;  // and not yet described
};

}  // namespace

boost::asio::awaitable<DescribeLogDirsHandler::Response> DescribeLogDirsHandler::Handle(
    RequestContext& ctx, Request request) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kDescribe)) {
    co_return UnauthorizedForCluster<Response>();
  }
  std::optional<LogDirsWalk> walk;
  bool goes_on = true;
  while (goes_on) {
    auto work = [&walk, &broker = ctx.broker(), &request] {
      if (!walk) walk.emplace(broker, request);
      return walk->Continue();
    };
    goes_on = co_await ctx.broker().queues().all_log_dirs().Run(std::move(work), ClaimOf(ctx));
  }
  co_return walk->TakeResponse();
}

}  // namespace gneiss::server
