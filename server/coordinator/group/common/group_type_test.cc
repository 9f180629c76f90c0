// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/common/group_type.h"

#include <chrono>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/coordinator/group/testing/consumer_shard_harness.h"

namespace gneiss::server {
namespace {

// A group type that only this file knows: one member holds a lease until it times out.
constexpr std::string_view kLeaseType = "lease";
constexpr char kLeaseRecordType = 100;
constexpr std::chrono::seconds kLeaseTimeout{30};

struct Lease {
  std::string holder;
  std::optional<TimePoint> deadline;

  std::optional<TimePoint> next_deadline() const { return deadline; }
  ErrorCode CheckDelete() const {
    return holder.empty() ? ErrorCode::kNone : ErrorCode::kNonEmptyGroup;
  }
  bool IsSubscribedTo(std::string_view) const { return false; }
  OffsetExpiryRule ExpiryRule() const { return {}; }
};

class LeaseState final : public MachineState<Lease> {
 public:
  using MachineState::MachineState;

  GroupSummary Summary() const override {
    return {.type = kLeaseType, .protocol_type = kLeaseType, .state = machine().holder};
  }
  GroupRecordKeys RecordKeys() const override { return {{.type = kLeaseType}}; }
  bool MayExpire() const override { return machine().holder.empty(); }
  ErrorCode CheckCommit(const CommitRequest& request, Instant) override {
    const bool is_holder = request.caller.identity.member_id == machine().holder;
    return is_holder ? ErrorCode::kNone : ErrorCode::kUnknownMemberId;
  }
};

class LeaseGroupType final : public GroupType {
 public:
  explicit LeaseGroupType(GroupTable& groups) : groups_(groups) {}

  void Acquire(const std::string& name, const std::string& holder, Responder<ErrorCode> respond,
               Deliveries& out) {
    Store(groups_.Put(name, *this, HeldBy(holder)), std::move(respond), out);
  }

  std::set<std::int16_t> RawRecordTypes() const override { return {kLeaseRecordType}; }
  std::unique_ptr<GroupState> Restore(const std::string& name,
                                      const ReplayedGroup& replayed) override {
    const auto record = replayed.raw_records.find(KeyOf(name));
    return record == replayed.raw_records.end() ? nullptr : HeldBy(record->second);
  }
  EncodedChanges Encode(const std::string& name, const GroupRecordKeys& keys) const override {
    if (!keys.contains({.type = kLeaseType})) return {};
    CoordinatorRecord record{.key = KeyOf(name), .value = std::nullopt};
    if (const Lease* lease = MachineOf<Lease>(groups_.Find(name))) record.value = lease->holder;
    return {.records = {record}};
  }
  void Tick(GroupEntry& group, Deliveries& out) override {
    *MachineOf<Lease>(&group) = {};
    Store(group, [](ErrorCode) {}, out);
  }

 private:
  static std::string KeyOf(const std::string& name) {
    return std::string{'\0', kLeaseRecordType, '\0', static_cast<char>(name.size())} + name;
  }
  std::unique_ptr<GroupState> HeldBy(const std::string& holder) const {
    return std::make_unique<LeaseState>(Lease{holder, groups_.Now().steady + kLeaseTimeout});
  }
  void Store(GroupEntry& group, Responder<ErrorCode> respond, Deliveries& out) {
    groups_.ScheduleTick(group, group.state->next_deadline());
    groups_.writer().Note(group.name, {.records = group.state->RecordKeys()});
    groups_.RespondWhenDurable(group.name, ErrorCode::kNone, std::move(respond), out);
  }

  GroupTable& groups_;
};

class GroupTypeTest : public ConsumerShardHarness {
 protected:
  GroupTypeTest() { RestartWithLeases(); }

  void RestartWithLeases() {
    shard_->Close(ErrorCode::kNotCoordinator);
    NewShard();
    shard_->AddType<LeaseGroupType>();
    shard_->Load([this] { return ReadLog(); }, [](const auto&, const auto&) { return false; });
  }
  void Acquire(const std::string& holder) {
    const auto acquire = [&](GroupShard::State& state, Deliveries& out) {
      state.groups.type<LeaseGroupType>().Acquire(
          "g", holder, [this](ErrorCode error) { acquired_ = error; }, out);
    };
    EXPECT_EQ(shard_->Write(acquire), ErrorCode::kNone);
  }
  static std::vector<ListedGroup> LeaseOf(const std::string& holder) {
    return {{.group = "g", .type = kLeaseType, .protocol_type = "lease", .state = holder}};
  }

  std::optional<ErrorCode> acquired_;
};

TEST_F(GroupTypeTest, AddedTypeRespondsWhenDurableAndSurvivesARestart) {
  SetAppends(testing::FakePartitionLog::Appends::kHeld);
  Acquire("m1");
  EXPECT_EQ(acquired_, std::nullopt);
  FinishAppends();
  EXPECT_EQ(acquired_, ErrorCode::kNone);
  RestartWithLeases();
  EXPECT_EQ(shard_->List().groups, LeaseOf("m1"));
  CoordinatorMetrics metrics;
  shard_->AddMetrics(metrics);
  EXPECT_EQ(metrics.groups.at(0).protocol, kLeaseType);
}

TEST_F(GroupTypeTest, AddedTypeGetsTimersAndTombstones) {
  Acquire("m1");
  RestartWithLeases();
  EXPECT_EQ(Delete("g"), ErrorCode::kNonEmptyGroup);
  clock_.Advance(kLeaseTimeout);
  EXPECT_EQ(alarm_.time, clock_.Now());
  shard_->Tick();
  EXPECT_EQ(Delete("g"), ErrorCode::kNone);
  EXPECT_TRUE(ReadLog()->empty());
}

TEST_F(GroupTypeTest, AddedTypeValidatesOffsetCommits) {
  Acquire("m1");
  EXPECT_THAT(Commit("g", kOrders0, 5), ::testing::ElementsAre(ErrorCode::kUnknownMemberId));
  CommitRequest request = CommitOf({{kOrders0, 7}});
  request.caller.identity.member_id = "m1";
  Send("g", request);
  EXPECT_EQ(Fetch("g", kOrders0), 7);
}

TEST_F(GroupTypeTest, ClassicAndConsumerRequestsAreRejectedForAnAddedType) {
  Acquire("m1");
  EXPECT_EQ((**SendJoin("g", "")).error, ErrorCode::kInconsistentGroupProtocol);
  EXPECT_EQ(Beat("g", JoinResult()), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(Enter("g", "m2").error, ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(shard_->Describe("g").error, ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(shard_->DescribeConsumerGroup("g").error, ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(shard_->List().groups, LeaseOf("m1"));
}

TEST_F(GroupTypeTest, ClassicGroupKeepsItsOffsetsWhenItMigratesToAnAddedType) {
  SendLeave("g", {MakeStable("g").member_id});
  Commit("g", kOrders0, 5);
  Acquire("m1");
  RestartWithLeases();
  EXPECT_EQ(shard_->List().groups, LeaseOf("m1"));
  EXPECT_EQ(Fetch("g", kOrders0), 5);
  Restart();
  EXPECT_FALSE(ReadLog()->at("g").snapshot.has_value()) << "the classic record has a tombstone";
}

TEST_F(GroupTypeTest, RecordsOfAnUnregisteredTypeAreSkipped) {
  Acquire("m1");
  Restart();
  EXPECT_TRUE(Groups().empty());
}

}  // namespace
}  // namespace gneiss::server
