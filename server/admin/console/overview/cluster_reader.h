// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include <boost/json/value.hpp>

#include "protocol/records/record_batch.h"
#include "server/admin/console/console_routes.h"
#include "server/admin/console/overview/log_bounds.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server::console {

using PartitionSet = std::set<TopicPartition>;
using PartitionNumbers = std::map<TopicPartition, std::int64_t>;

struct ProbedBatch {
  records::BatchHeader header;
  bool is_aborted = false;
};

// ClusterReader gathers figures from the brokers for one request, with the caller's permissions.
// Its results omit the partitions for which a broker refused or did not respond.
// Threads: the request's.
class ClusterReader {
 public:
  explicit ClusterReader(const ConsoleRequest& request);

  const ConsoleRequest& request() const { return request_; }
  const MetadataImagePtr& image() const { return image_; }
  // An error once a quota was exceeded, since the results are incomplete from then on.
  const Status& status() const { return status_; }

  // A broker that has failed is not called again, so it costs one timeout at most.
  client::Route To(BrokerId broker);

  std::vector<BrokerId> LiveBrokers() const;
  // Whether there is a topic that the caller may not describe.
  bool HidesTopics() const;
  // Fails unless the topic exists and the caller may describe it.
  Result<std::shared_ptr<const TopicImage>> FindTopic(const std::string& name) const;
  // The brokers keep their own state in such a topic, so the console does not alter or delete it.
  bool IsProtected(const std::string& topic) const;
  // The topic in the request's path, if the caller may change it so. `id` is null or must be its
  // id.
  Result<std::shared_ptr<const TopicImage>> TopicToChange(AclOperation operation,
                                                          const boost::json::value& id) const;
  const PartitionImage* FindPartition(const TopicPartition& tp) const;

  // The offset is -1 if no record is that recent.
  PartitionNumbers ListOffsets(const PartitionSet& partitions, TimestampMs timestamp,
                               std::int8_t isolation_level);
  std::map<TopicPartition, LogBounds> Bounds(const PartitionSet& partitions);
  PartitionNumbers Sizes(const PartitionSet& partitions);
  // The batch that contains `offset`, or the next one.
  std::optional<ProbedBatch> BatchAt(const TopicPartition& tp, const LogBounds& log,
                                     std::int64_t offset);

 private:
  struct LeaderRequest {
    BrokerId leader;
    std::vector<TopicPartition> partitions{};
  };

  std::vector<LeaderRequest> SplitByLeader(const PartitionSet& partitions) const;
  std::optional<ProbedBatch> FetchBatch(const TopicPartition& tp, const LogBounds& log,
                                        std::int64_t offset);

  const ConsoleRequest& request_;
  const MetadataImagePtr image_;
  std::map<BrokerId, Error> failed_;
  Status status_;
};

PartitionSet PartitionsOf(const TopicImage& topic);

template <class Map>
std::optional<typename Map::mapped_type> ValueAt(const Map& map,
                                                 const typename Map::key_type& key) {
  const auto found = map.find(key);
  return found == map.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace gneiss::server::console
