// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/cluster_member.h"

#include <algorithm>
#include <atomic>
#include <climits>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <future>

#include "engine/testing/comes_true.h"
#include "engine/testing/temp_dir.h"
#include "protocol/messages/assign_replicas_to_dirs.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/metadata.h"
#include "protocol/messages/unregister_broker.h"
#include "server/cluster/controller/local_controller.h"
#include "server/testing/fake_quorum.h"
#include "server/testing/memory_metadata_log.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;
using std::chrono::milliseconds;
using ::testing::Contains;
using ::testing::ElementsAre;
using testing::FakeQuorum;
using ::testing::HasSubstr;
using testing::MemoryMetadataLog;
using testing::Topic;

// Writes no metadata before the test says so.
class SlowMetadataLog final : public engine::MetadataLog {
 public:
  Offset log_end() const override { return log_.log_end(); }
  Offset snapshot_end() const override { return log_.snapshot_end(); }
  Result<Offset> Append(std::span<const std::string> records) override {
    is_asked_ = true;
    is_asked_.notify_all();
    may_write_.wait(false);
    return log_.Append(records);
  }
  Status WriteSnapshot(Offset end, const SnapshotSource& source) override {
    return log_.WriteSnapshot(end, source);
  }
  Status Replay(const RecordVisitor& record) override { return log_.Replay(record); }
  Result<std::string> GetProperty(const std::string& name) override {
    return log_.GetProperty(name);
  }
  Status SetProperty(const std::string& name, const std::string& value) override {
    return log_.SetProperty(name, value);
  }

  void AwaitWrite() { is_asked_.wait(false); }
  void LetWrite() {
    may_write_ = true;
    may_write_.notify_all();
  }

 private:
  MemoryMetadataLog log_;
  std::atomic<bool> is_asked_ = false, may_write_ = false;
};

class ClusterMemberTest : public ::testing::Test {
 protected:
  ClusterMemberTest() {
    config_.node_id = BrokerId(7);
    config_.quorum.emplace();
    config_.quorum->servers = {quorum_.address()};
    config_.quorum->heartbeat_interval = milliseconds(10);
    config_.quorum->registration_timeout = FakeQuorum::kPatience;
    quorum_.Write({Topic("a")});
  }

  Result<std::unique_ptr<ClusterMember>> Join(std::optional<std::int64_t> clean_epoch = {}) {
    return ClusterMember::Join({.config = config_,
                                .log = log_,
                                .listeners = {{"PLAINTEXT", {}, "127.0.0.1", 4711}},
                                .clean_epoch = clean_epoch});
  }
  // The controller advertises this port, or refuses DescribeCluster so many times.
  void Advertise(std::uint16_t port, ErrorCode error = ErrorCode::kNone, int refusals = INT_MAX) {
    const auto left = std::make_shared<std::atomic<int>>(refusals);
    quorum_.node().On<protocol::DescribeClusterRequest, protocol::DescribeClusterResponse>(
        [port, error, left](const auto&, auto) {
          protocol::DescribeClusterResponse response;
          if (--*left >= 0) response.error_code = ToWire(error);
          response.cluster_id = FakeQuorum::kClusterId;
          auto& self = response.brokers.emplace_back();
          response.controller_id = self.broker_id = FakeQuorum::kNodeId;
          self.host = "127.0.0.1";
          self.port = port;
          return response;
        });
  }
  std::string Refusal() {
    const auto joined = Join();
    return joined ? "joined" : joined.error().detail;
  }
  // For an error that is retried until the registration times out. The same timeout bounds the
  // steps before, so it grows until they fit.
  std::string RefusalAfterRetries(MemoryMetadataLog& log,
                                  std::optional<std::int64_t> clean_epoch = {}) const {
    BrokerConfig config = config_;
    for (milliseconds timeout(300); timeout < FakeQuorum::kPatience; timeout *= 2) {
      config.quorum->registration_timeout = timeout;
      const auto joined = ClusterMember::Join(
          {.config = config, .log = log, .listeners = {}, .clean_epoch = clean_epoch});
      if (joined) return "joined";
      if (joined.error().code != Errc::kTimedOut) return joined.error().detail;
    }
    return "timed out";
  }
  // Until the image has the topic; applied by the subscriber, as everything else would.
  void WaitFor(const std::string& topic) {
    const MutexLock lock(mutex_);
    while (std::ranges::find(topics_, topic) == topics_.end()) changed_.Wait(mutex_);
  }
  void Subscribe(ClusterMember& member) {
    member.Subscribe([this](const MetadataImage& before, const MetadataImage& after) {
      const MutexLock lock(mutex_);
      for (const TopicChange& change : ChangedTopics(before, after)) {
        if (change.after != nullptr) topics_.push_back(change.after->name);
      }
      changed_.NotifyAll();
    });
  }

  FakeQuorum quorum_;
  MemoryMetadataLog log_;
  BrokerConfig config_;
  Mutex mutex_;
  CondVar changed_;
  std::vector<std::string> topics_ GUARDED_BY(mutex_);
};

TEST_F(ClusterMemberTest, ItJoinsFencedAndServesOnceItIsStarted) {
  const auto member = Join();
  ASSERT_TRUE(member.has_value()) << member.error().detail;
  EXPECT_EQ((*member)->cluster_id(), FakeQuorum::kClusterId);
  const MetadataImagePtr image = (*member)->image();
  EXPECT_NE(image->FindTopic("a"), nullptr);
  EXPECT_EQ(image->brokers().at(BrokerId(7)).epoch, (*member)->broker_epoch());
  EXPECT_FALSE((*member)->is_serving());

  quorum_.Write({Topic("b")});
  Subscribe(**member);
  EXPECT_EQ((*member)->image(), image);  // nobody would hear of a change
  (*member)->Start();
  WaitFor("b");
  EXPECT_TRUE((*member)->WaitUntilServing(FakeQuorum::kPatience));
  (*member)->Leave(FakeQuorum::kPatience);
  EXPECT_FALSE((*member)->is_serving());
  (*member)->Stop();
}

// The parameter is how many versions each API of the controller is ahead of the oldest usable one.
class ControllerVersionsTest : public ClusterMemberTest, public ::testing::WithParamInterface<int> {
 protected:
  template <class Request>
  void ServeFrom(int oldest) {
    const int version = std::min<int>(oldest + GetParam(), Request::kMaxVersion);
    quorum_.node().LimitVersion(Request::kApiKey, static_cast<std::int16_t>(version));
  }
};

TEST_P(ControllerVersionsTest, ABrokerJoinsServesAndLeaves) {
  ServeFrom<protocol::DescribeClusterRequest>(1);
  ServeFrom<protocol::FetchRequest>(15);
  ServeFrom<protocol::FetchSnapshotRequest>(0);
  ServeFrom<protocol::BrokerRegistrationRequest>(0);
  ServeFrom<protocol::BrokerHeartbeatRequest>(0);
  quorum_.TakeSnapshot();
  const auto member = Join();
  ASSERT_TRUE(member.has_value()) << member.error().detail;
  EXPECT_NE((*member)->image()->FindTopic("a"), nullptr);
  (*member)->Start();
  ASSERT_TRUE((*member)->WaitUntilServing(FakeQuorum::kPatience));
  (*member)->Leave(FakeQuorum::kPatience);
  EXPECT_FALSE((*member)->is_serving());
}

INSTANTIATE_TEST_SUITE_P(Each, ControllerVersionsTest, ::testing::Range(0, 5));

TEST_F(ClusterMemberTest, ItServesOnlyWhenItsOwnUnfencingIsApplied) {
  const auto member = Join().value();
  std::promise<void> release;
  member->Subscribe([released = release.get_future().share()](const auto&, const auto& after) {
    if (!after.brokers().at(BrokerId(7)).fenced) released.wait();
  });
  member->Start();
  EXPECT_TRUE(engine::testing::ComesTrue([&] { return member->is_serving(); }));
  EXPECT_FALSE(member->WaitUntilServing(std::chrono::milliseconds(1)));
  release.set_value();
  EXPECT_TRUE(member->WaitUntilServing(FakeQuorum::kPatience));
  member->Stop();
}

TEST_F(ClusterMemberTest, MetadataAreStaleUnlessARecentFetchIsApplied) {
  const auto member = Join().value();
  std::promise<void> release;
  member->Subscribe([released = release.get_future().share()](const auto&, const auto& after) {
    if (after.FindTopic("b") != nullptr) released.wait();
  });
  EXPECT_TRUE(member->MayBeStale());
  member->Start();
  EXPECT_TRUE(engine::testing::ComesTrue([&] { return !member->MayBeStale(); }));
  quorum_.Write({Topic("b")});
  EXPECT_TRUE(engine::testing::ComesTrue([&] { return member->MayBeStale(); }));
  release.set_value();
  EXPECT_TRUE(engine::testing::ComesTrue([&] { return !member->MayBeStale(); }));
  member->Stop();
}

TEST_F(ClusterMemberTest, ItTellsWhatOthersHaveToKnow) {
  config_.advertised_listeners = {{"PLAINTEXT", {}, "broker.example", 0}};
  config_.rack = "r1";
  config_.log_dirs = {"a", "b"};
  ASSERT_TRUE(Join(41));
  const protocol::BrokerRegistrationRequest told = quorum_.registrations().at(0);
  ASSERT_EQ(told.listeners.size(), 1U);
  EXPECT_EQ(told.listeners[0].host, "broker.example");
  EXPECT_EQ(told.listeners[0].port, 4711);
  EXPECT_EQ(told.rack, "r1");
  EXPECT_EQ(told.previous_broker_epoch, 41);
  EXPECT_EQ(told.log_dirs.size(), 2U);
  // Without them no cluster of Kafka's takes a broker.
  for (const char* name : {"kraft.version", "share.version", "streams.version", "group.version",
                           "transaction.version", "metadata.version"}) {
    EXPECT_THAT(told.features, Contains(::testing::Field(
                                   &protocol::BrokerRegistrationRequest::Feature::name, name)));
  }
}

TEST_F(ClusterMemberTest, DirectoriesKeepTheirIds) {
  ASSERT_TRUE(Join());
  config_.log_dirs.emplace_back("another");
  ASSERT_TRUE(Join());
  const auto registrations = quorum_.registrations();
  ASSERT_EQ(registrations.size(), 2U);
  EXPECT_EQ(registrations[0].log_dirs.at(0), registrations[1].log_dirs.at(0));
  EXPECT_EQ(registrations[1].log_dirs.size(), 2U);
  EXPECT_EQ(registrations[1].previous_broker_epoch, -1);
  EXPECT_NE(registrations[0].incarnation_id, registrations[1].incarnation_id);
}

TEST_F(ClusterMemberTest, ADirectoryBelongsToOneNodeOfOneCluster) {
  ASSERT_TRUE(Join());
  config_.node_id = BrokerId(8);
  EXPECT_THAT(Refusal(), HasSubstr("belongs to node 7, but node.id is 8: set node.id=7"));
  config_.node_id = BrokerId(7);
  ASSERT_TRUE(log_.SetProperty("cluster.id", "another"));
  EXPECT_THAT(Refusal(), HasSubstr("belongs to cluster another"));
}

TEST_F(ClusterMemberTest, ANewDirectoryWhoseIdIsInUseMayTakeAnother) {
  quorum_.AnswerRegistrations(ErrorCode::kDuplicateBrokerRegistration);
  EXPECT_THAT(RefusalAfterRetries(log_), HasSubstr("give this one a unique id"));
  quorum_.AnswerRegistrations(ErrorCode::kNone);
  config_.node_id = BrokerId(8);
  EXPECT_EQ(Refusal(), "joined");
}

TEST_F(ClusterMemberTest, ADirectoryOfABrokerAloneIsRefusedAndTheOtherWayRound) {
  MemoryMetadataLog alone;
  ASSERT_TRUE(LocalController::Open(alone, config_));
  const auto joined = ClusterMember::Join({.config = config_, .log = alone, .listeners = {}});
  ASSERT_FALSE(joined.has_value());
  EXPECT_THAT(joined.error().detail, HasSubstr("a standalone broker"));
  EXPECT_THAT(joined.error().detail, HasSubstr("add --join"));

  ASSERT_TRUE(Join());
  const auto opened = LocalController::Open(log_, config_);
  ASSERT_FALSE(opened.has_value());
  EXPECT_THAT(opened.error().detail, HasSubstr("a broker of cluster the-cluster"));
}

// Who has the directory of the last run knows that it has died. Of any other broker nobody may say
// so, nor of one that has left a proof to its registration.
TEST_F(ClusterMemberTest, ALastRunThatHasDiedIsReported) {
  const engine::testing::TempDir original, backup;
  config_.log_dirs = {original.path()};
  ASSERT_TRUE(Join());
  std::atomic<int> reports = 0;
  quorum_.node().On<protocol::UnregisterBrokerRequest, protocol::UnregisterBrokerResponse>(
      [&](const auto&, std::int16_t) {
        ++reports;
        quorum_.AnswerRegistrations(ErrorCode::kNone);
        return protocol::UnregisterBrokerResponse();
      });
  quorum_.AnswerRegistrations(ErrorCode::kDuplicateBrokerRegistration);
  MemoryMetadataLog other;
  const auto is_duplicate = HasSubstr("another broker of this id is running");
  EXPECT_THAT(RefusalAfterRetries(other), is_duplicate);
  EXPECT_THAT(RefusalAfterRetries(log_, 41), is_duplicate);
  config_.log_dirs = {backup.path()};  // with the same metadata database, so the same ids
  EXPECT_THAT(RefusalAfterRetries(log_), is_duplicate);
  config_.log_dirs = {original.path()};
  EXPECT_EQ(reports, 0);
  EXPECT_TRUE(Join().has_value());
  EXPECT_EQ(reports, 1);
}

TEST_F(ClusterMemberTest, AVotersAddressWinsOverTheAdvertisedOne) {
  const testing::FakeNode advertised;
  Advertise(advertised.port());
  config_.quorum->voters[BrokerId(FakeQuorum::kNodeId)] = quorum_.address();
  EXPECT_EQ(Refusal(), "joined");
  EXPECT_EQ(advertised.calls(protocol::ApiVersionsRequest::kApiKey), 0U);
}

TEST_F(ClusterMemberTest, AControllerWhoseAdvertisedAddressFailsIsReachedByTheBootstrapOne) {
  const testing::FakeNode advertised;  // closes every connection
  Advertise(advertised.port());
  EXPECT_EQ(Refusal(), "joined");
}

TEST_F(ClusterMemberTest, WithClusterActionAloneTheFirstBrokerNeedsTheClusterIdOnce) {
  Advertise(0, ErrorCode::kClusterAuthorizationFailed);
  EXPECT_THAT(RefusalAfterRetries(log_), HasSubstr("--cluster_id"));
  config_.first_cluster_id = "mistyped";
  EXPECT_THAT(Refusal(), HasSubstr("the given cluster id is mistyped"));
  config_.first_cluster_id = FakeQuorum::kClusterId;
  EXPECT_EQ(Refusal(), "joined");
  config_.first_cluster_id.clear();
  EXPECT_EQ(Refusal(), "joined");
}

// Kafka's controllers respond so until they have replayed their first records.
TEST_F(ClusterMemberTest, AControllerWithoutAMetadataVersionIsAskedAgain) {
  Advertise(quorum_.address().port, ErrorCode::kUnsupportedVersion, 2);
  EXPECT_EQ(Refusal(), "joined");
}

TEST_F(ClusterMemberTest, WithClusterActionAloneTheClusterIdComesFromAnotherBroker) {
  Advertise(0, ErrorCode::kClusterAuthorizationFailed);
  testing::FakeNode other;
  const auto was_asked = std::make_shared<std::atomic<bool>>(false);
  other.On<protocol::MetadataRequest, protocol::MetadataResponse>([was_asked](const auto&, auto) {
    protocol::MetadataResponse response;
    if (was_asked->exchange(true)) response.cluster_id = FakeQuorum::kClusterId;  // not at first
    return response;
  });
  config_.inter_broker_listener = "PLAINTEXT";
  protocol::RegisterBrokerRecord registered;
  registered.fenced = false;
  registered.end_points.push_back({"PLAINTEXT", "127.0.0.1", other.port(), 0});
  quorum_.Write({registered});
  ASSERT_EQ(Refusal(), "joined");
  EXPECT_EQ(quorum_.registrations().at(0).cluster_id, FakeQuorum::kClusterId);
}

TEST_F(ClusterMemberTest, AnEmptyDirectoryDoesNotChooseBetweenTwoClusters) {
  testing::FakeNode foreign;
  foreign.On<protocol::DescribeClusterRequest, protocol::DescribeClusterResponse>(
      [](const auto&, auto) {
        protocol::DescribeClusterResponse response;
        response.cluster_id = "another";
        return response;
      });
  config_.quorum->servers.push_back(foreign.address());
  EXPECT_THAT(Refusal(), HasSubstr("belong to different clusters"));
  config_.first_cluster_id = FakeQuorum::kClusterId;
  EXPECT_EQ(Refusal(), "joined");
}

TEST_F(ClusterMemberTest, AControllersIdIsRefused) {
  config_.node_id = BrokerId(FakeQuorum::kNodeId);
  EXPECT_THAT(Refusal(), HasSubstr("is in use by a controller"));
}

TEST_F(ClusterMemberTest, AFeatureThatThisBuildLacksIsNamed) {
  protocol::FeatureLevelRecord feature;
  feature.name = "share.version";
  feature.feature_level = 9;
  quorum_.Write({feature});
  EXPECT_THAT(Refusal(), HasSubstr("share.version 9 and this broker supports up to 2"));
  EXPECT_TRUE(quorum_.registrations().empty());
}

TEST_F(ClusterMemberTest, AnOlderMetadataLevelIsNamedWithItsRemedy) {
  protocol::FeatureLevelRecord feature;
  feature.name = "metadata.version";
  feature.feature_level = 6;
  quorum_.Write({feature});
  EXPECT_THAT(Refusal(), ::testing::ContainsRegex("has metadata.version 6 and this broker needs .* "
                                                  "raise it with kafka-features upgrade"));
  EXPECT_TRUE(quorum_.registrations().empty());
}

TEST_F(ClusterMemberTest, WithoutControllersTheErrorSaysWhereToLook) {
  quorum_.Stop();
  config_.quorum->registration_timeout = milliseconds(500);
  EXPECT_THAT(Refusal(), HasSubstr("check controller.quorum.bootstrap.servers"));
}

TEST_F(ClusterMemberTest, TheControllersHearWhichDirectoriesFailAndWherePartitionsHaveMoved) {
  config_.log_dirs = {"a", "b"};
  std::atomic<std::uint64_t> moves = 0;
  std::atomic<bool> is_told = false;
  const auto member = Join();
  ASSERT_TRUE(member.has_value()) << member.error().detail;
  const std::vector<Uuid> ids = (*member)->directory_ids();
  quorum_.node().On<protocol::AssignReplicasToDirsRequest, protocol::AssignReplicasToDirsResponse>(
      [&](const auto& request, auto) {
        EXPECT_EQ(request.directories.at(0).id, ids[1]);
        is_told = true;
        is_told.notify_all();
        return protocol::AssignReplicasToDirsResponse();
      });
  protocol::TopicRecord topic = Topic("here");
  protocol::PartitionRecord partition;
  partition.topic_id = topic.topic_id;
  partition.partition_id = 0;
  partition.replicas = partition.isr = {7};
  partition.leader = 7;  // without a leader its directory is reported before the move, too
  partition.directories = {ids[0]};
  (*member)->Watch({.replica_of =
                        [&moves](const auto&, auto) {
                          return std::optional(
                              DirectoryReports::LocalReplica{.log_dir = moves.load()});
                        },
                    .changes = [&moves] { return moves.load(); },
                    .fail = [] { return std::vector<bool>{false, true}; }});
  (*member)->Start();
  const auto beat =
      quorum_.WaitForHeartbeat([](const auto& one) { return !one.offline_log_dirs.empty(); });
  EXPECT_THAT(beat.offline_log_dirs, ElementsAre(ids[1]));
  quorum_.Write({topic, partition});
  moves = 1;
  quorum_.Write({protocol::NoOpRecord()});
  is_told.wait(false);
  (*member)->Stop();
}

// Leadership may have to move just because a disk is slow.
TEST_F(ClusterMemberTest, MetadataAreAppliedWhileTheLastOnesAreWrittenDown) {
  SlowMetadataLog slow;
  const auto member = ClusterMember::Join({.config = config_, .log = slow, .listeners = {}});
  ASSERT_TRUE(member.has_value()) << member.error().detail;
  Subscribe(**member);
  (*member)->Start();
  slow.AwaitWrite();
  quorum_.Write({Topic("b")});
  WaitFor("b");
  slow.LetWrite();
  (*member)->Stop();
}

// Who does not know what it leads must not lead anything; what was known holds for reading.
TEST_F(ClusterMemberTest, MetadataThatCannotBeReadFenceTheBroker) {
  const auto member = Join();
  ASSERT_TRUE(member.has_value()) << member.error().detail;
  (*member)->Start();
  ASSERT_TRUE((*member)->WaitUntilServing(FakeQuorum::kPatience));
  protocol::RemoveTopicRecord removal;
  removal.topic_id = Uuid::Random();  // there is none
  quorum_.Write({removal});
  quorum_.WaitForHeartbeat([](const auto& beat) { return beat.want_fence; });
  while ((*member)->is_serving()) std::this_thread::yield();
  EXPECT_NE((*member)->image()->FindTopic("a"), nullptr);
}

// Its subscribers would delete the data of all that the backup lacks.
TEST_F(ClusterMemberTest, ControllersFromABackupFenceTheBrokerAndChangeNothing) {
  const auto member = Join();
  ASSERT_TRUE(member.has_value()) << member.error().detail;
  Subscribe(**member);
  (*member)->Start();
  ASSERT_TRUE((*member)->WaitUntilServing(FakeQuorum::kPatience));
  const Offset last = quorum_.Write({Topic("b"), Topic("c")});
  quorum_.WaitForHeartbeat(
      [&](const auto& beat) { return beat.current_metadata_offset >= last.value(); });
  const MetadataImagePtr before = (*member)->image();
  quorum_.LoseEverything();
  quorum_.Write({Topic("a")});
  const auto beat = quorum_.WaitForHeartbeat([&](const auto& one) {
    return one.want_fence || one.current_metadata_offset < last.value();
  });
  ASSERT_TRUE(beat.want_fence);
  while ((*member)->is_serving()) std::this_thread::yield();
  (*member)->Stop();
  EXPECT_EQ((*member)->image(), before);
}

}  // namespace
}  // namespace gneiss::server
