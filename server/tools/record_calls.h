// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "server/net/client/calls/fetch.h"
#include "server/tools/topic_calls.h"

// Synchronous Fetch and Produce requests for single partitions. They throw Failure.
namespace gneiss::tools {

struct OwnedRecord {
  std::optional<std::string> key{};
  std::optional<std::string> value{};
  std::vector<std::pair<std::string, std::optional<std::string>>> headers{};
  std::optional<std::int64_t> timestamp{};

  std::size_t size_in_bytes() const;  // without framing
};

// No bytes at the end of what the isolation level can read.
client::FetchedBatches FetchBatches(Cluster& cluster, const TopicPartition& partition,
                                    std::int64_t offset, std::int8_t isolation_level);

// All data records from `first` to below `end`.
struct FetchedRecords {
  std::int64_t first = 0;
  std::int64_t end = 0;
  std::map<std::int64_t, OwnedRecord> by_offset{};
};
// The range is empty if `offset` is outside the log, or the partition does not exist.
FetchedRecords FetchRecords(Cluster& cluster, const TopicPartition& partition, std::int64_t offset,
                            std::int8_t isolation_level = server::kReadUncommitted);

// In order, with acks=all, and the current time for those without a timestamp. A batch is resent if
// the connection or the leadership is lost, which may write it twice.
void ProduceRecords(Cluster& cluster, const TopicPartition& partition,
                    std::span<const OwnedRecord> owned);

}  // namespace gneiss::tools
