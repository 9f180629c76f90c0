// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "protocol/error_codes.h"
#include "server/testing/fake_partition_log.h"

// The two logs of a forwarded partition, for tests.
namespace gneiss::server::testing {

inline std::vector<std::string> ValuesInBatch(std::span<const std::byte> bytes) {
  auto iterator =
      records::RecordIterator::Open(records::RecordBatchView::Parse(bytes).value()).value();
  std::vector<std::string> values;
  while (const auto record = iterator.Next().value())
    values.emplace_back(record->value.value_or("null"));
  return values;
}

// A local log with leader epochs, aborted transactions and an unsynced tail.
class ForwardSourceLog final : public FakePartitionLog {
 public:
  struct Batch {
    records::BatchHeader header;
    SharedBytes bytes;
    bool is_aborted = false;  // the next batch is its marker
  };

  ForwardSourceLog() : FakePartitionLog({"t", PartitionId(0)}) {}

  void AddBatch(std::string bytes) {
    const auto header = records::BatchHeader::Parse(AsBytes(bytes)).value();
    batches.push_back({header, SharedBytes::Own(std::move(bytes))});
  }
  void Add(const std::vector<std::string>& values, records::BatchOptions options = {}) {
    options.base_offset = end();
    options.leader_epoch = epoch;
    records::BatchBuilder builder(options);
    for (const std::string& value : values) builder.Add("k", value, 1000);
    AddBatch(builder.Build().value());
  }
  void AddTransaction(const std::vector<std::string>& values, bool is_aborted) {
    Add(values, {.producer_id = ProducerId(7), .is_transactional = true});
    batches.back().is_aborted = is_aborted;
    Add({"-1"}, {.producer_id = ProducerId(7), .is_transactional = true, .is_control = true});
  }
  Offset end() const { return batches.empty() ? Offset(0) : batches.back().header.next_offset(); }

  engine::LogOffsets offsets() const override { return {start, end(), end(), end()}; }
  void Sync(std::move_only_function<void(Status)> done) override {
    if (syncs) synced = batches.size();
    done({});
  }
  Result<engine::ReadView> Read(Offset from, const engine::ReadLimits& limits) const override {
    if (from < start || from > end()) return Fail(Errc::kOutOfRange, "not in the log");
    engine::ReadView view;
    for (const Batch& batch : batches) {
      if (batch.header.base_offset >= limits.upper_bound || view.batches.size() == 3) break;
      if (batch.header.next_offset() > from) view.batches.push_back(batch.bytes);
    }
    return view;
  }
  std::vector<engine::AbortedTransaction> AbortedTransactions(Offset from,
                                                              Offset to) const override {
    std::vector<engine::AbortedTransaction> aborted;
    for (const auto& [header, bytes, is_aborted] : batches) {
      if (shows_aborted && is_aborted && header.next_offset() >= from && header.base_offset < to)
        aborted.push_back({header.producer_id, header.base_offset});
    }
    return aborted;
  }
  LeaderEpoch EpochAt(Offset offset) const override {
    for (const Batch& batch : batches) {
      if (offset >= start && batch.header.next_offset() > offset) return batch.header.leader_epoch;
    }
    return kNoLeaderEpoch;
  }
  engine::EpochEnd EndOffsetForEpoch(LeaderEpoch asked) const override {
    for (const Batch& batch : batches) {
      if (batch.header.leader_epoch > asked) return {asked, batch.header.base_offset};
    }
    return {asked, end()};
  }

  std::vector<Batch> batches;
  std::size_t synced = 0;  // batches
  Offset start{0};
  LeaderEpoch epoch{0};
  bool syncs = true;
  bool shows_aborted = true;
};

// An upstream partition with Kafka's checks, in Kafka's order: the size, then the sequence. An
// unknown producer may begin at any sequence, and duplicates are recognized by number alone.
struct ForwardTargetLog {
  std::pair<protocol::ErrorCode, Offset> Append(const SharedBytes& batch) {
    if (batch.size() > batch_bytes_max) return {protocol::ErrorCode::kMessageTooLarge, kNoOffset};
    auto header = records::BatchHeader::Parse(batch.view()).value();
    auto& recent = producers[header.producer_id];
    for (const records::BatchHeader& old : recent) {
      if (old.base_sequence == header.base_sequence &&
          old.last_sequence() == header.last_sequence())
        return {protocol::ErrorCode::kNone, old.base_offset};
    }
    if (!recent.empty() && header.base_sequence != recent.back().last_sequence() + 1)
      return {protocol::ErrorCode::kOutOfOrderSequenceNumber, kNoOffset};
    header.base_offset = end();
    recent.push_back(header);
    if (recent.size() > 5) recent.pop_front();
    batches[header.last_offset()]
        .append(AsText(records::StampedHeader(header).bytes()))
        .append(batch.text().substr(records::kHeaderBytes));
    return {protocol::ErrorCode::kNone, header.base_offset};
  }
  // One batch at a time.
  std::span<const std::byte> Fetch(Offset from) const {
    const auto batch = batches.lower_bound(from);
    return batch == batches.end() ? std::span<const std::byte>() : AsBytes(batch->second);
  }
  Offset end() const { return batches.empty() ? Offset(0) : batches.rbegin()->first + 1; }

  std::map<Offset, std::string> batches;  // by last offset
  std::map<ProducerId, std::deque<records::BatchHeader>> producers;
  std::size_t batch_bytes_max = 1 << 20;
};

}  // namespace gneiss::server::testing
