// SPDX-License-Identifier: Apache-2.0
#include "server/share/share_partition_leader.h"

#include <deque>
#include <utility>

#include <gtest/gtest.h>
#include <boost/asio/io_context.hpp>

#include "server/base/loops/storage_pool.h"
#include "server/share/dead_letters/dead_letter_writer.h"
#include "server/testing/memory_partition_log.h"

namespace gneiss::server {
namespace {

struct ManualPersister final : SharePersister {
  void Submit(ShareStateRequest request, Done done) override {
    pending.emplace_back(std::move(request.state), std::move(done));
  }
  // Completes the oldest request and returns its state.
  ShareState Complete(ShareStateResult result = {}) {
    auto [state, done] = std::move(pending.at(0));
    pending.pop_front();
    done(std::move(result));
    return state;
  }
  std::deque<std::pair<ShareState, Done>> pending;
};

struct ManualDeadLetters final : DeadLetterWriter {
  void Write(DeadLetterRange, std::weak_ptr<const void>, Done done) override {
    pending.push_back(std::move(done));
  }
  std::vector<Done> pending;
};

class SharePartitionLeaderTest : public ::testing::Test {
 protected:
  using Ranges = std::vector<AcquiredRange>;
  using Errors = std::vector<ErrorCode>;

  void Load(std::int64_t start_offset, const SharePartitionConfig& config = {}) {
    const Partition partition{log_->topic_partition(), Uuid(), LeaderEpoch(3), log_, nullptr};
    leader_ = std::make_shared<SharePartitionLeader>(
        services_, "g", std::make_shared<const Partition>(partition), config);
    leader_->Load();
    EXPECT_EQ(persister_.Complete({.state = {.start_offset = start_offset}}).leader_epoch, 3);
  }
  ShareFetchResult Fetch() {
    const ShareFetchLimits bounds{.acquire = {"m", 100, 100}, .bytes_max = 1U << 20U};
    return leader_->Fetch(bounds, engine::ReadTier::kAll).value_or(ShareFetchResult());
  }
  void Acknowledge(std::int64_t offset, AcknowledgeType type = AcknowledgeType::kAccept) {
    const ShareAcknowledgement batch{offset, offset, {std::to_underlying(type)}};
    leader_->Acknowledge("m", {&batch, 1}, false,
                         [this](ErrorCode error, std::string_view) { errors_.push_back(error); });
  }

  boost::asio::io_context loop_;
  ManualPersister persister_;
  ManualDeadLetters dead_letters_;
  StoragePool storage_{1};
  SharePartitionLeader::Services services_{Clock::System(), persister_, dead_letters_, storage_,
                                           loop_.get_executor()};
  std::shared_ptr<testing::MemoryPartitionLog> log_ =
      std::make_shared<testing::MemoryPartitionLog>(TopicPartition{"t", PartitionId(0)});
  SharePartitionLeaderPtr leader_;
  Errors errors_;
};

TEST_F(SharePartitionLeaderTest, LatestIsDurableBeforeTheFirstDelivery) {
  log_->Put(2);
  Load(-1);
  log_->Put(3);
  storage_.Join();
  EXPECT_EQ(Fetch().acquired, Ranges());
  EXPECT_EQ(persister_.Complete().start_offset, 2);
  EXPECT_EQ(Fetch().acquired, (Ranges{{2, 4, 1}}));
}

TEST_F(SharePartitionLeaderTest, AcknowledgementsDuringAWriteShareTheNext) {
  log_->Put(3);
  Load(0);
  Fetch();
  for (const int offset : {0, 1, 2}) Acknowledge(offset);
  EXPECT_EQ(errors_, Errors());
  EXPECT_EQ(persister_.Complete().start_offset, 1);
  EXPECT_EQ(errors_, Errors(1, ErrorCode::kNone));
  EXPECT_EQ(persister_.Complete().start_offset, 3);
  EXPECT_EQ(errors_, Errors(3, ErrorCode::kNone));
  EXPECT_TRUE(leader_->CloseIfIdle());
}

TEST_F(SharePartitionLeaderTest, AFencedWriteFailsAllPendingAcknowledgements) {
  log_->Put(2);
  Load(0);
  Fetch();
  Acknowledge(0);
  Acknowledge(1);
  persister_.Complete({.error = ErrorCode::kFencedStateEpoch});
  EXPECT_EQ(errors_, Errors(2, ErrorCode::kNotLeaderOrFollower));
  EXPECT_EQ(Fetch().error, ErrorCode::kNotLeaderOrFollower);
}

TEST_F(SharePartitionLeaderTest, NewAndReleasedRecordsWakeAParkedFetch) {
  Load(0);
  int wakes = 0;
  const ShareWaiter waiter{.wake = [&wakes] { ++wakes; }};
  leader_->Park(waiter);
  log_->Put(1);
  loop_.poll();
  Fetch();
  EXPECT_EQ(wakes, 1);
  leader_->ReleaseAll("m");
  EXPECT_EQ(wakes, 2);
  leader_->Unpark(waiter);
}

TEST_F(SharePartitionLeaderTest, StaysLoadedWhileADeadLetterIsPending) {
  log_->Put(1);
  Load(0, {.dead_letters = true});
  Fetch();
  Acknowledge(0, AcknowledgeType::kReject);
  EXPECT_TRUE(dead_letters_.pending.empty());
  persister_.Complete();
  EXPECT_FALSE(leader_->CloseIfIdle());
  dead_letters_.pending.at(0)();
  leader_->ReleaseAll("m");
  EXPECT_EQ(persister_.Complete().start_offset, 1);
  EXPECT_TRUE(leader_->CloseIfIdle());
}

}  // namespace
}  // namespace gneiss::server
