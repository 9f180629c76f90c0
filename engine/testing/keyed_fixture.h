// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/api/await_log.h"
#include "engine/api/key_index.h"
#include "engine/testing/cleaner_fixture.h"
#include "protocol/records/event_headers.h"

namespace gneiss::engine::testing {

// KeyedFixture is a compacted partition with conditions, whose index moves when a test says so.
class KeyedFixture : public CleanerFixture {
 protected:
  struct Record {
    std::string key;
    std::optional<std::int64_t> expected{};
    std::optional<std::string> value = "value";
    TimestampMs due_in = 0;
  };
  struct Prepared {
    records::ValidatedBatch batch;
    std::unique_ptr<PreparedKeys> keys;  // null: it has to wait
  };

  explicit KeyedFixture(KeyUse use) {
    config_.key_use = use;
    config_.delete_retention_ms = 0;
    log_->SetConfig(config_);
    EXPECT_TRUE(log_->BecomeLeader(LeaderEpoch(1)));
    Index();
  }

  void Index() {
    while (index_->Update(*log_).value()) {
    }
  }
  void RestartIndex(KeyTailLimits limits = {}) {
    index_ = MakeKeyIndex(index_path_, limits);
    rocks_log().DiscardKeys();
  }

  Prepared Prepare(const std::vector<Record>& all, const records::BatchOptions& options = {}) {
    records::BatchBuilder builder(options);
    std::vector<KeyedRecord> keyed;
    for (const Record& record : all) {
      const std::string time = std::to_string(clock_.WallMs() + record.due_in);
      const records::HeaderView headers[] = {{records::kDeliverAtHeader, time}, {"own", "kept"}};
      builder.Add(records::NewRecord{clock_.WallMs(), record.key, record.value, headers});
      keyed.push_back({record.key, !record.value, std::optional<Offset>(record.expected)});
    }
    const auto bytes = SharedBytes::Own(builder.Build().value());
    return {records::ValidateForAppend(bytes, {}, clock_.WallMs()).value(),
            index_->Prepare(*log_, keyed).value_or(nullptr)};
  }
  // The base offset, "conflict ACTUAL", or "wait".
  std::string Finish(Prepared prepared) {
    if (prepared.keys == nullptr) return "wait";
    const auto result = AwaitLog<AppendResult>([&](AppendDone done) {
      log_->Append(prepared.batch, {.keys = prepared.keys.get()}, std::move(done));
    });
    if (result) return std::to_string(result->base_offset.value());
    if (prepared.keys->is_outdated) return "wait";
    return "conflict " + std::to_string(prepared.keys->conflicts.at(0).actual.value());
  }
  std::string Write(const std::vector<Record>& all, const records::BatchOptions& options = {}) {
    return Finish(Prepare(all, options));
  }

  static records::BatchOptions InTransaction(std::int64_t producer, std::int32_t sequence = 0) {
    return {.producer_id = ProducerId(producer),
            .producer_epoch = 0,
            .base_sequence = sequence,
            .is_transactional = true};
  }
  void Commit(std::int64_t producer) { PutMarker(records::ControlType::kCommit, {producer}); }
  void Abort(std::int64_t producer) { PutMarker(records::ControlType::kAbort, {producer}); }

  const std::filesystem::path index_path_ = dir_ / "key-index";
  std::unique_ptr<KeyIndex> index_ = MakeKeyIndex(index_path_);
};

}  // namespace gneiss::engine::testing
