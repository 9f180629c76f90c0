// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/records/aborted_filter.h"
#include "protocol/records/record_iterator.h"
#include "server/tools/consumer/partition_set.h"

namespace gneiss::tools::consumer {

// The next offset to read, and the leader epoch of the record before it.
struct Position {
  std::int64_t offset = 0;
  std::int32_t leader_epoch = -1;

  bool operator==(const Position&) const = default;
};

struct ConsumerRecord : records::RecordView {
  PartitionId partition{};
  records::TimestampType timestamp_type = records::TimestampType::kCreateTime;
  bool has_timestamp = true;        // false in message format v0
  std::int16_t delivery_count = 0;  // in a share group
};

// One partition of a Fetch response.
struct CompletedFetch {
  TopicPartition partition{};
  std::uint64_t assignment_id = 0;
  std::int32_t node = -1;
  Position start{};
  SharedBytes batches{};
  records::AbortedFilter aborted{};
};

// The position after the last whole batch.
Position EndOf(const CompletedFetch& fetch);

// FetchReader decodes a CompletedFetch. It skips control batches, aborted transactions and records
// before the fetch offset. Threads: one.
class FetchReader {
 public:
  struct Options {
    bool check_crcs = true;
    std::size_t records_max = 1;  // of one Read
  };

  FetchReader(CompletedFetch fetch, Options options)
      : fetch_(std::move(fetch)),
        options_(options),
        rest_(fetch_.batches.view()),
        position_(fetch_.start) {}

  // The next records, valid until the next call; none at the end. Throws Failure for a corrupt
  // batch, once the records before it have been returned.
  std::vector<ConsumerRecord> Read();

  const CompletedFetch& fetch() const { return fetch_; }
  Position position() const { return position_; }  // after all that was returned or skipped

 private:
  Status ReadInto(std::vector<ConsumerRecord>& out);
  Result<std::optional<records::RecordBatchView>> NextBatch();
  Status Open(const records::RecordBatchView& batch);

  CompletedFetch fetch_;
  Options options_;
  std::span<const std::byte> rest_;
  SharedBytes converted_;                // the current batch, if it was in an old message format
  std::int8_t magic_ = records::kMagic;  // of the current batch, as fetched
  Position position_;
  std::optional<records::RecordIterator> batch_;  // owns the records if they were compressed
  bool in_batch_ = false;                         // batch_ may have more records
  Status status_;
};

}  // namespace gneiss::tools::consumer
