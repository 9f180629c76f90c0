// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/directory_reports.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "protocol/error_codes.h"
#include "server/metadata/lost_replicas.h"
#include "server/metadata/metadata_fold.h"
#include "server/testing/fake_quorum.h"

namespace gneiss::server {
namespace {

using protocol::AssignReplicasToDirsRequest;
using protocol::AssignReplicasToDirsResponse;
using ::testing::ElementsAre;
using testing::FakeQuorum;

class DirectoryReportsTest : public ::testing::Test {
 protected:
  DirectoryReportsTest() {
    quorum_.node().On<AssignReplicasToDirsRequest, AssignReplicasToDirsResponse>(
        [this](const AssignReplicasToDirsRequest& request, auto) {
          const MutexLock lock(mutex_);
          AssignReplicasToDirsResponse response;
          if (failures_ > 0) {
            --failures_;
            response.error_code = ToWire(protocol::ErrorCode::kUnknownServerError);
            return response;
          }
          EXPECT_EQ(request.broker_epoch, 41);
          for (const auto& directory : request.directories) {
            for (const auto& topic : directory.topics) {
              for (const auto& partition : topic.partitions) {
                told_.insert({NameOf(directory.id), partition.partition_index});
              }
            }
          }
          changed_.NotifyAll();
          return response;
        });
  }

  ~DirectoryReportsTest() override { controller_.Stop(); }

  enum : int { kFirst, kSecond, kLost };
  int NameOf(const Uuid& directory) const {
    if (directory == kLostDirectory) return kLost;
    return directory == ids_[0] ? kFirst : kSecond;
  }

  struct Recorded {
    Uuid directory;                       // of broker 1
    std::vector<std::int32_t> isr{1, 2};  // the first leads
    bool has_leader = true;
  };
  // A topic whose partition i is as recorded[i] says.
  MetadataImagePtr Image(const std::vector<Recorded>& recorded) {
    MetadataFold fold;
    protocol::TopicRecord topic;
    topic.name = "orders";
    topic.topic_id = topic_id_;
    EXPECT_TRUE(fold.Apply(Offset(0), topic));
    for (std::size_t i = 0; i < recorded.size(); ++i) {
      protocol::PartitionRecord partition;
      partition.topic_id = topic_id_;
      partition.partition_id = static_cast<std::int32_t>(i);
      partition.replicas = {2, 1, 3};
      partition.isr = recorded[i].isr;
      partition.leader = recorded[i].has_leader ? recorded[i].isr.front() : -1;
      partition.directories = {Uuid::Random(), recorded[i].directory, Uuid::Random()};
      EXPECT_TRUE(fold.Apply(Offset(0), partition));
    }
    return fold.Publish();
  }
  // What is told next, as soon as there is so much.
  std::set<std::pair<int, int>> WaitFor(std::size_t count) {
    const MutexLock lock(mutex_);
    while (told_.size() < count) changed_.Wait(mutex_);
    return std::exchange(told_, {});
  }
  void Compare(const std::vector<Recorded>& recorded, StoreFitness fitness = StoreFitness::kFit) {
    // All but the last of three partitions lie in the second directory.
    const auto replica_of = [fitness](const TopicImage&, PartitionId id) {
      return std::optional(DirectoryReports::LocalReplica{
          .log_dir = id == PartitionId(2) ? std::size_t{0} : std::size_t{1}, .fitness = fitness});
    };
    reports_.Compare(MetadataImage(), *Image(recorded), replica_of, now_);
  }

  static constexpr int kNothing = -1;
  // What is reported of one partition after so many seconds more. A second one is always reported.
  int ReportAfter(int seconds, const Recorded& recorded, DirectoryReports::LocalReplica local) {
    now_ += std::chrono::seconds(seconds);
    local.log_dir = 1;
    local.min_insync_replicas = 2;
    const auto replica_of = [&local](const TopicImage&, PartitionId id) {
      return std::optional(id == PartitionId(0) ? local : DirectoryReports::LocalReplica{0});
    };
    reports_.Compare(MetadataImage(), *Image({recorded, {Uuid()}}), replica_of, now_);
    const auto told = WaitFor(1);
    return told.size() == 1 ? kNothing : told.rbegin()->first;
  }

  FakeQuorum quorum_;
  ActiveController controller_{{quorum_.address()}, {}};
  const std::vector<Uuid> ids_{Uuid::Random(), Uuid::Random()};
  const Uuid topic_id_ = Uuid::Random();
  TimePoint now_{};
  Mutex mutex_;
  CondVar changed_;
  std::set<std::pair<int, int>> told_ GUARDED_BY(mutex_);  // directory, partition
  int failures_ GUARDED_BY(mutex_) = 0;
  DirectoryReports reports_{controller_, {}, BrokerId(1), ids_, [] { return std::int64_t{41}; }};
};

TEST_F(DirectoryReportsTest, WhatLiesElsewhereThanRecordedIsReported) {
  Compare({{Uuid()}, {ids_[1]}, {ids_[1]}});
  EXPECT_THAT(WaitFor(2), ElementsAre(std::pair(+kFirst, 2), std::pair(+kSecond, 0)));
}

TEST_F(DirectoryReportsTest, AReportIsRepeatedUntilItIsTaken) {
  {
    const MutexLock lock(mutex_);
    failures_ = 1;
  }
  Compare({{ids_[0]}});
  EXPECT_THAT(WaitFor(1), ElementsAre(std::pair(+kSecond, 0)));
}

// The controllers would leave a partition without a leader of which nobody else has all.
TEST_F(DirectoryReportsTest, AFailedStoreLeavesToOthersWhatTheyHave) {
  Compare({{ids_[1]}, {ids_[1], {1}}, {ids_[0], {2, 1}}}, StoreFitness::kFailed);
  EXPECT_THAT(WaitFor(2), ElementsAre(std::pair(+kLost, 0), std::pair(+kLost, 2)));
}

TEST_F(DirectoryReportsTest, WhatIsLostStaysSoUntilItsStoreIsMended) {
  // A leader that has not heard of it yet may have taken the second one back.
  Compare({{kLostDirectory, {2}}, {kLostDirectory, {2, 1}}}, StoreFitness::kFailed);
  EXPECT_THAT(WaitFor(1), ElementsAre(std::pair(+kLost, 1)));
  Compare({{kLostDirectory, {2}}, {kLostDirectory, {2}}});
  EXPECT_THAT(WaitFor(2), ElementsAre(std::pair(+kSecond, 0), std::pair(+kSecond, 1)));
}

// The controllers elect it by the directory that they knew before a report.
TEST_F(DirectoryReportsTest, WhatNobodyLeadsIsToldUntilItHasALeader) {
  Compare({{kLostDirectory, {1}, false}}, StoreFitness::kFailed);
  EXPECT_THAT(WaitFor(1), ElementsAre(std::pair(+kSecond, 0)));
  Compare({{ids_[1], {1}, false}}, StoreFitness::kFailed);
  EXPECT_THAT(WaitFor(1), ElementsAre(std::pair(+kSecond, 0)));
  Compare({{ids_[1], {1}}, {Uuid(), {1}}}, StoreFitness::kFailed);
  EXPECT_THAT(WaitFor(1), ElementsAre(std::pair(+kSecond, 1)));
}

TEST_F(DirectoryReportsTest, AFollowerThatCannotWriteStaysOutOfTheIsrUnlessItIsNeeded) {
  for (const StoreFitness fitness : {StoreFitness::kFull, StoreFitness::kHung}) {
    EXPECT_EQ(ReportAfter(0, {ids_[1], {2, 1, 3}}, {.fitness = fitness}), kNothing);
    EXPECT_EQ(ReportAfter(1, {ids_[1], {2, 1, 3}}, {.fitness = fitness}), kLost);
    EXPECT_EQ(ReportAfter(60, {kLostDirectory, {2, 3}}, {.fitness = fitness}), kNothing);
    EXPECT_EQ(ReportAfter(0, {kLostDirectory, {2}}, {.fitness = fitness}), kSecond);
    EXPECT_EQ(ReportAfter(0, {ids_[1], {2, 1}}, {.fitness = fitness}), kNothing);
    EXPECT_EQ(ReportAfter(60, {ids_[1], {2, 1}}, {.fitness = fitness}), kNothing);
  }
  EXPECT_EQ(ReportAfter(0, {kLostDirectory, {2, 3}}, {.fitness = StoreFitness::kRecovering}),
            kNothing);
  EXPECT_EQ(ReportAfter(0, {kLostDirectory, {2, 3}}, {}), kSecond);
}

TEST_F(DirectoryReportsTest, AHungLeaderWaitsLongerIfAFollowerHasLeftFirst) {
  const DirectoryReports::LocalReplica hung{.fitness = StoreFitness::kHung};
  EXPECT_EQ(ReportAfter(0, {ids_[1], {1, 2, 3}}, hung), kNothing);
  EXPECT_EQ(ReportAfter(2, {ids_[1], {1, 2, 3}}, hung), kNothing);
  EXPECT_EQ(ReportAfter(17, {ids_[1], {1, 3}}, hung), kNothing);
  EXPECT_EQ(ReportAfter(1, {ids_[1], {1, 3}}, hung), kLost);
}

TEST_F(DirectoryReportsTest, ALeaderThatRejoinsHandsOverOnceInTenMinutesAndNeverAlone) {
  using Local = DirectoryReports::LocalReplica;
  for (const Local& local : {Local{.fitness = StoreFitness::kFull}, Local{.is_damaged = true}}) {
    EXPECT_EQ(ReportAfter(0, {ids_[1], {1}}, local), kNothing);
    EXPECT_EQ(ReportAfter(600, {ids_[1], {1}}, local), kNothing);
    EXPECT_EQ(ReportAfter(0, {ids_[1], {1, 2}}, local), kNothing);
    EXPECT_EQ(ReportAfter(2, {ids_[1], {1, 2}}, local), kLost);
    EXPECT_EQ(ReportAfter(0, {kLostDirectory, {2}}, local), kSecond);
    EXPECT_EQ(ReportAfter(1, {ids_[1], {1, 2}}, local), kNothing);
    EXPECT_EQ(ReportAfter(598, {ids_[1], {1, 2}}, local), kNothing);
    EXPECT_EQ(ReportAfter(1, {ids_[1], {1, 2}}, local), kLost);
  }
}

TEST_F(DirectoryReportsTest, AReplicaThatIsToBeReplacedIsLostOnlyBesideEnoughOthers) {
  const DirectoryReports::LocalReplica local{.needs_replacement = true};
  for (const int seconds : {0, 60})
    EXPECT_EQ(ReportAfter(seconds, {ids_[1], {2, 1}}, local), kNothing);
  EXPECT_EQ(ReportAfter(0, {ids_[1], {2, 1, 3}}, local), kNothing);
  EXPECT_EQ(ReportAfter(5, {ids_[1], {2, 1, 3}}, local), kLost);
  EXPECT_EQ(ReportAfter(0, {ids_[1], {2, 3}}, local), kLost);
  EXPECT_EQ(ReportAfter(0, {kLostDirectory, {2, 3}}, {}), kSecond);
}

}  // namespace
}  // namespace gneiss::server
