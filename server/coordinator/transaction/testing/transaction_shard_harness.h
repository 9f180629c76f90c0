// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "server/coordinator/group/testing/manual_time.h"
#include "server/coordinator/transaction/state/transaction_records.h"
#include "server/coordinator/transaction/transaction_shard.h"
#include "server/testing/fake_partition_log.h"

namespace gneiss::server {

// A shard on a log in memory. Partitions are told of ends when the test says so.
class TransactionShardHarness : public ::testing::Test {
 protected:
  using Appends = testing::FakePartitionLog::Appends;
  using Answered = std::shared_ptr<std::optional<ProducerAnswer>>;
  // A call of WriteMarkers that is to be answered.
  struct Ending {
    TransactionMarker marker;
    std::vector<TopicPartition> partitions;
    std::optional<CoordinatorAppend> completion;
    TransactionShard::Answer<std::vector<ErrorCode>> answer;
  };

  TransactionShardHarness() {
    log_->SetAppends(Appends::kTaken);
    NewShard();
    shard_->Start({});
  }
  ~TransactionShardHarness() override { shard_->Close(ErrorCode::kNotCoordinator); }

  void NewShard() {
    shard_ = std::make_shared<TransactionShard>(
        settings_,
        TransactionShard::Parts{
            .clock = clock_,
            .partition = [this] { return partition_; },
            .cluster_version = [this] { return cluster_version_; },
            .exists = [this](const TopicPartition& tp) { return !deleted_.contains(tp); },
            .new_producer_id =
                [this](TransactionShard::Answer<Result<ProducerId>> answer) { answer(++last_id_); },
            .write_markers =
                [this](TransactionMarker marker, std::vector<TopicPartition> partitions,
                       std::optional<CoordinatorAppend> completion,
                       TransactionShard::Answer<std::vector<ErrorCode>> answer) {
                  endings_.push_back(
                      {marker, std::move(partitions), std::move(completion), std::move(answer)});
                },
            .needs_sync =
                [this](const std::set<TopicPartition>& all) {
                  return (is_all_durable_ && !all.empty()) ||
                         all.contains({"synced", PartitionId(0)});
                },
            .sync =
                [this](const auto&, TransactionShard::Answer<Status> done) {
                  if (is_all_durable_) return done({});
                  finish_sync_ = std::move(done);
                },
            .shares_wal = shares_wal_});
    alarm_ = {};
    shard_->set_alarm(std::make_unique<FakeAlarm>(alarm_));
  }
  // What is not in the log is lost; a new broker reads what is there.
  void Restart() {
    shard_->Close(ErrorCode::kNotCoordinator);
    while (log_->held_appends() > 0) log_->FinishAppend(Fail(Errc::kShuttingDown, ""));
    endings_.clear();
    NewShard();
    shard_->Start(ReadLog());
  }
  TransactionShard::Snapshots ReadLog() {
    TransactionReplay replay;
    const engine::ReadLimits limits{.bytes_max = 1 << 30, .upper_bound = Offset(1'000'000'000)};
    const engine::ReadView view = log_->Read(Offset(0), limits).value();
    for (const SharedBytes& bytes : view.batches) {
      EXPECT_TRUE(replay.Add(records::RecordBatchView::Parse(bytes.view()).value()));
    }
    return replay.Take();
  }

  // The oldest end that waits: all partitions take it, and the completion is written.
  void FinishEnding() {
    Ending ending = TakeEnding();
    std::vector<ErrorCode> codes(ending.partitions.size(), ErrorCode::kNone);
    if (ending.completion) codes.push_back(StoreCompletion(std::move(*ending.completion)));
    ending.answer(std::move(codes));
  }
  void RefuseEnding(std::vector<ErrorCode> codes) { TakeEnding().answer(std::move(codes)); }
  Ending TakeEnding() {
    Ending ending = std::move(endings_.front());
    endings_.pop_front();
    return ending;
  }
  // At once, whatever becomes of other appends.
  ErrorCode StoreCompletion(CoordinatorAppend completion) {
    ErrorCode code = ErrorCode::kUnknownServerError;
    log_->SetAppends(Appends::kTaken);
    log_->Append(std::move(completion.batch), [&code](const Result<engine::AppendResult>& result) {
      if (result.has_value()) code = ErrorCode::kNone;
    });
    log_->SetAppends(appends_);
    return code;
  }
  void SetAppends(Appends appends) {
    appends_ = appends;
    log_->SetAppends(appends);
  }

  // The answers may come during the call or later.
  Answered Init(const std::string& id, std::optional<ProducerIdentity> caller = std::nullopt) {
    const Answered answered = std::make_shared<std::optional<ProducerAnswer>>();
    shard_->Init(id, std::chrono::milliseconds(60'000), caller, Into(answered));
    return answered;
  }
  Answered Add(const std::string& id, const ProducerIdentity& caller,
               std::vector<TopicPartition> partitions, std::int16_t version = kTransactionV2) {
    const Answered answered = std::make_shared<std::optional<ProducerAnswer>>();
    shard_->AddPartitions(id, caller, std::move(partitions), version, Into(answered));
    return answered;
  }
  Answered End(const std::string& id, const ProducerIdentity& caller, TransactionResult result,
               std::int16_t version = kTransactionV2) {
    const Answered answered = std::make_shared<std::optional<ProducerAnswer>>();
    shard_->End(id, caller, result, version, Into(answered));
    return answered;
  }
  static TransactionShard::Answer<ProducerAnswer> Into(Answered answered) {
    return [answered = std::move(answered)](const ProducerAnswer& answer) {
      EXPECT_FALSE(answered->has_value()) << "answered twice";
      *answered = answer;
    };
  }

  ManualClock clock_;
  AlarmState alarm_;
  TransactionShard::Settings settings_{.wait_max = std::chrono::milliseconds(100),
                                       .idle_max = std::chrono::hours(1)};
  std::int16_t cluster_version_ = kTransactionV2;
  std::set<TopicPartition> deleted_;
  ProducerId last_id_{99};
  bool is_all_durable_ = false;
  TransactionShard::Answer<Status> finish_sync_;
  decltype(TransactionShard::Parts::shares_wal) shares_wal_;  // from the next shard on
  std::deque<Ending> endings_;
  Appends appends_ = Appends::kTaken;
  const std::shared_ptr<testing::FakePartitionLog> log_ =
      std::make_shared<testing::FakePartitionLog>(
          TopicPartition{"__transaction_state", PartitionId(0)});
  PartitionPtr partition_ =
      std::make_shared<const Partition>(Partition{.tp = log_->topic_partition(),
                                                  .topic_id = {},
                                                  .leader_epoch = LeaderEpoch(5),
                                                  .log = log_,
                                                  .config = std::make_shared<const TopicConfig>()});
  std::shared_ptr<TransactionShard> shard_;
};

}  // namespace gneiss::server
