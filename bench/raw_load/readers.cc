// SPDX-License-Identifier: Apache-2.0
#include "bench/raw_load/readers.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "bench/raw_load/produce_requests.h"
#include "protocol/base/big_endian.h"
#include "protocol/messages/fetch.h"
#include "protocol/records/record_batch.h"

namespace gneiss::bench {
namespace {

constexpr std::int32_t kFetchMaxWaitMs = 500;  // the Java consumer's default
constexpr std::size_t kLengthPosition = 8;
constexpr std::size_t kLastOffsetDeltaPosition = 23;
constexpr std::size_t kPrefetchedBatches = 16;

// Fetcher reads the partitions of one leader, without a fetch session. Threads: one.
class Fetcher {
 public:
  Fetcher(const Leader& leader, const FetchOptions& options)
      : connection_(leader.endpoint),
        leader_(leader),
        options_(options),
        positions_(static_cast<std::size_t>(leader.partitions.back().index) + 1) {
    const std::size_t records_max =
        std::min(static_cast<std::size_t>(options.max_bytes),
                 leader.partitions.size() * static_cast<std::size_t>(options.partition_max_bytes));
    connection_.ReserveBuffer(records_max + records_max / 16);
  }

  Totals Replay(std::uint32_t passes, Run& run) {
    for (std::uint32_t pass = 0; (passes == 0 || pass < passes) && run.IsActive(); ++pass) {
      std::ranges::fill(positions_, Position{});
      order_ = leader_.partitions;
      while (run.IsActive()) {
        std::erase_if(order_, [&](const Partition& partition) {
          return PositionOf(partition.index).offset >= partition.end_offset;
        });
        if (order_.empty()) break;
        Fetch();
      }
    }
    return totals_;
  }

  Totals Tail(Run& run) {
    records_latency_ = true;
    order_ = leader_.partitions;
    for (const Partition& partition : order_) {
      PositionOf(partition.index).offset = partition.end_offset;
    }
    while (run.IsActive()) Fetch();
    return totals_;
  }

 private:
  struct Position {
    std::int64_t offset = 0;
    std::int64_t advanced_by_request = 0;
  };

  Position& PositionOf(std::int32_t index) {
    return positions_.at(static_cast<std::size_t>(index));
  }

  protocol::FetchRequest NextRequest() {
    protocol::FetchRequest request;
    request.max_wait_ms = kFetchMaxWaitMs;
    request.min_bytes = 1;
    request.max_bytes = options_.max_bytes;
    request.isolation_level = options_.read_committed ? 1 : 0;
    auto& topic = request.topics.emplace_back();
    topic.topic = leader_.topic;
    topic.partitions.reserve(order_.size());
    for (const Partition& partition : order_) {
      auto& wanted = topic.partitions.emplace_back();
      wanted.partition = partition.index;
      wanted.fetch_offset = PositionOf(partition.index).offset;
      wanted.partition_max_bytes = options_.partition_max_bytes;
    }
    return request;
  }

  void Fetch() {
    const auto response = connection_.Call<protocol::FetchResponse>(NextRequest());
    RequireNoError(response.error_code, "Fetch");
    ++totals_.requests;
    for (const auto& topic : response.responses) {
      for (const auto& partition : topic.partitions) {
        RequireNoError(partition.error_code, "Fetch");
        if (partition.aborted_transactions) {
          totals_.aborted_transactions += std::ssize(*partition.aborted_transactions);
        }
        if (!partition.records) continue;
        Skim(partition.records->Contiguous().view(), PositionOf(partition.partition_index));
      }
    }
    // As in the Java consumer, partitions that returned records move to the end.
    std::ranges::stable_partition(order_, [&](const Partition& partition) {
      return PositionOf(partition.index).advanced_by_request != totals_.requests;
    });
  }

  // Reads three fields of each header; BatchScanner would decode all. A partial last batch is not
  // counted.
  void Skim(std::span<const std::byte> rest, Position& position) {
    while (rest.size() >= records::kHeaderBytes) {
      const std::size_t size =
          records::kBatchOverheadBytes + LoadBigEndian<std::uint32_t>(&rest[kLengthPosition]);
      if (size < records::kHeaderBytes ||
          LoadBigEndian<std::int64_t>(rest.data()) != position.offset) {
        Abort("Fetch: no batch begins at offset " + std::to_string(position.offset));
      }
      if (size > rest.size()) return;
      __builtin_prefetch(&rest[std::min(size * kPrefetchedBatches, rest.size() - 1)]);
      const std::int32_t count = LoadBigEndian<std::int32_t>(&rest[kLastOffsetDeltaPosition]) + 1;
      position = {.offset = position.offset + count, .advanced_by_request = totals_.requests};
      totals_.records += count;
      totals_.bytes += static_cast<std::int64_t>(size);
      if (records_latency_) {
        totals_.latencies.push_back(SteadyClock::now() - DueTimeOf(rest.first(size)));
      }
      rest = rest.subspan(size);
    }
  }

  Connection connection_;
  Leader leader_;
  FetchOptions options_;
  std::vector<Position> positions_;  // by partition index
  std::vector<Partition> order_;     // of the next request
  bool records_latency_ = false;
  Totals totals_;
};

}  // namespace

Run::Task ReplayReader(const Leader& leader, const FetchOptions& options, std::uint32_t passes) {
  return std::bind_front(&Fetcher::Replay, std::make_shared<Fetcher>(leader, options), passes);
}

Run::Task TailReader(const Leader& leader, const FetchOptions& options) {
  return std::bind_front(&Fetcher::Tail, std::make_shared<Fetcher>(leader, options));
}

}  // namespace gneiss::bench
