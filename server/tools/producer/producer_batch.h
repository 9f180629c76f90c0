// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/records/batch_builder.h"

namespace gneiss::tools::producer {

// What the completion callback learns about a record.
struct SentRecord {
  std::int64_t index = 0;  // counts the calls of Send
  TimePoint sent_at{};
  std::int32_t key_size = -1;  // -1: null
  std::int32_t value_size = -1;
};

// The fields by which a broker detects duplicates and gaps.
struct Sequence {
  ProducerId producer_id = kNoProducerId;
  std::int16_t epoch = 0;
  std::int32_t number = 0;
};

// Kafka's upper bound for a batch with only this record, which the size limits apply to.
std::size_t SizeUpperBound(const records::NewRecord& record);

// ProducerBatch holds records for one partition until they are acknowledged or have failed.
// Threads: under the producer's mutex, but for Encode, which the sender calls while it is in
// flight.
class ProducerBatch {
 public:
  ProducerBatch(std::size_t partition, const records::BatchOptions& options, TimePoint now)
      : partition_(partition), options_(options), created_at_(now), builder_(options) {}

  void Append(const records::NewRecord& record, const SentRecord& sent);

  // Compresses on the first call, and writes the current sequence into the header.
  Result<SharedBytes> Encode();
  // Two closed halves. REQUIRES: it is encoded, and has several records.
  Result<std::array<std::unique_ptr<ProducerBatch>, 2>> Split() const;

  std::size_t partition() const { return partition_; }
  TimePoint created_at() const { return created_at_; }
  const std::vector<SentRecord>& sent() const { return sent_; }
  std::int32_t record_count() const { return static_cast<std::int32_t>(sent_.size()); }
  std::size_t size() const { return size_; }  // uncompressed
  std::size_t encoded_size() const { return encoded_ ? encoded_->size() : 0; }
  // What counts against buffer.memory.
  std::size_t memory() const { return sizeof(*this) + size_ + sent_.size() * sizeof(SentRecord); }

  bool closed = false;
  bool in_flight = false;
  std::int64_t failures = 0;
  TimePoint retry_at{};
  std::optional<Sequence> sequence;

 private:
  std::size_t partition_;
  records::BatchOptions options_;
  TimePoint created_at_;
  records::BatchBuilder builder_;
  std::vector<SentRecord> sent_;
  std::size_t size_ = 0;
  std::shared_ptr<std::string> encoded_;
};

}  // namespace gneiss::tools::producer
