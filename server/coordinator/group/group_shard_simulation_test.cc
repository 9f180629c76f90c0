// SPDX-License-Identifier: Apache-2.0

// Members of both protocols, administrators and a log that takes its time, refuses writes and is
// cut off by crashes, on groups that go over from one kind to the other, are deleted and made anew;
// all of it decided by one seed. What must hold whatever happens:
//   - who is answered finds in the log, as it is at that moment, what the answer says;
//   - wherever the log ends, it has one group of a name;
//   - when the log has taken everything, a broker that starts from it has the groups, members and
//     offsets of the one that wrote it, and nothing else.
//
// GNEISS_SHARD_SEEDS sets the number of runs, GNEISS_SHARD_SEED the first one's seed.

#include <array>
#include <random>

#include <gtest/gtest.h>

#include "protocol/base/testing/simulation_seeds.h"
#include "server/coordinator/group/testing/consumer_shard_harness.h"

namespace gneiss::server {
namespace {

using std::chrono::milliseconds;
using testing::FakePartitionLog;

const std::array<std::string, 2> kGroups = {"g0", "g1"};

struct NewMember {
  std::string id{};
  std::string group{};
  std::int32_t epoch = kJoinEpoch;
  PartitionsByTopic owned{};
  bool waits = false;
};

struct OldMember {
  std::string group{};
  std::string id{};
  std::int32_t generation = -1;
  enum class Next { kJoin, kSync, kBeat } next = Next::kJoin;
  bool waits = false;
};

class Simulation final : public ConsumerShardHarness {
 public:
  explicit Simulation(std::uint32_t seed) : random_(seed) {
    for (int i = 0; i < 4; ++i) {
      new_members_.push_back({.id = "m" + std::to_string(i), .group = AnyGroup()});
    }
    for (int i = 0; i < 2; ++i) old_members_.push_back({.group = AnyGroup()});
    log_fails_ = Chance(2);
    SetBatchBytesMax(Chance(3) ? 700 : 1'000'000);
    SetAppends(FakePartitionLog::Appends::kHeld);
  }

  void Run() {
    for (int step = 0; step < 250 && !HasFailure(); ++step) {
      Disturb();
      Look();
    }
    ExpectTheSameAfterARestart();
  }

 private:
  void TestBody() override {}
  bool Chance(unsigned one_in) { return random_() % one_in == 0; }
  int Roll(int sides) { return static_cast<int>(random_() % static_cast<unsigned>(sides)); }
  const std::string& AnyGroup() { return kGroups[random_() % kGroups.size()]; }

  void Disturb() {
    // Who is refused is told at once, while others are still on their way.
    SetAppends(log_fails_ && Chance(5) ? FakePartitionLog::Appends::kRefused
                                       : FakePartitionLog::Appends::kHeld);
    const int event = Roll(24);
    if (event < 6) {
      Beat(new_members_[random_() % new_members_.size()]);
    } else if (event < 10) {
      Call(old_members_[random_() % old_members_.size()]);
    } else if (event < 18) {
      FinishOne();
    } else if (event < 20) {
      CommitSome();
    } else if (event == 20) {
      DeleteSome();
    } else if (event == 21) {
      clock_.Advance(milliseconds(Roll(Chance(8) ? 50'000 : 1'500)));
      shard_->Tick();
    } else if (event == 22) {
      LeaveSome();
    } else if (Chance(6)) {
      Crash();
    }
  }

  // --- the log ---

  void FinishOne() {
    if (log_->held_appends() == 0) return;
    const bool fails = log_fails_ && Chance(5);
    log_->FinishAppend(fails ? Status(Fail(Errc::kDiskFull, "for a moment")) : Status());
  }
  // What is not in the log is lost, and with it whatever clients wait for.
  void Crash() {
    shard_->Close(ErrorCode::kNotCoordinator);
    while (log_->held_appends() > 0) log_->FinishAppend(Fail(Errc::kShuttingDown, ""));
    NewShard();
    shard_->Load([this] { return ReadLog(); }, [](const auto&, const auto&) { return false; });
  }
  // Reads on, and looks at each place where the log may end.
  void Look() {
    const std::vector<SharedBytes> batches = Batches();
    for (; seen_ < batches.size(); ++seen_) {
      ASSERT_TRUE(replay_.Add(records::RecordBatchView::Parse(batches[seen_].view()).value()));
      for (const std::string& group : kGroups) {
        const ReplayedGroup& stored = Stored(group);
        EXPECT_FALSE(stored.snapshot && stored.consumer) << group << " has two kinds";
      }
    }
  }
  const ReplayedGroup& Stored(const std::string& group) const {
    static const ReplayedGroup none;
    const auto found = replay_.groups().find(group);
    return found == replay_.groups().end() ? none : found->second;
  }

  // While somebody waits for the log its session may end.
  bool IsMember(const std::string& group, const std::string& id) {
    const auto is_it = [&id](const auto& member) { return member.identity.member_id == id; };
    return std::ranges::any_of(shard_->DescribeConsumerGroup(group).members, is_it) ||
           std::ranges::any_of(shard_->Describe(group).members, is_it);
  }

  // --- the consumer protocol ---

  void Beat(NewMember& member) {
    if (member.waits) return;
    ConsumerHeartbeatRequest request = BeatOf(member.id, member.epoch);
    if (member.epoch == kJoinEpoch) {
      member.group = AnyGroup();
      member.owned.clear();
      request = JoinOfConsumer(member.id);
    }
    request.owned = member.owned;
    member.waits = true;
    shard_->ConsumerHeartbeat(member.group, request, [this, &member](const auto& result) {
      member.waits = false;
      if (result.error != ErrorCode::kNone) {
        member.epoch = kJoinEpoch;
        return;
      }
      member.epoch = result.member_epoch;
      if (result.assignment) member.owned = *result.assignment;
      Look();
      if (!IsMember(member.group, member.id)) return;
      const ReplayedGroup& stored = Stored(member.group);
      ASSERT_TRUE(stored.consumer) << member.group;
      const auto found = stored.consumer->assignments.find(member.id);
      ASSERT_NE(found, stored.consumer->assignments.end()) << member.id;
      EXPECT_EQ(found->second.member_epoch, member.epoch) << member.id;
    });
  }
  void LeaveSome() {
    NewMember& member = new_members_[random_() % new_members_.size()];
    if (member.waits || member.epoch == kJoinEpoch) return;
    member.waits = true;
    shard_->ConsumerHeartbeat(
        member.group, BeatOf(member.id, kLeaveEpoch), [this, &member](const auto& result) {
          member.waits = false;
          member.epoch = kJoinEpoch;
          if (result.error != ErrorCode::kNone) return;
          Look();
          const ReplayedGroup& stored = Stored(member.group);
          EXPECT_FALSE(stored.consumer && stored.consumer->members.contains(member.id));
        });
  }

  // --- the classic protocol ---

  void Call(OldMember& member) {
    if (member.waits) return;
    if (member.next != OldMember::Next::kJoin && Chance(8)) return Leave(member);
    switch (member.next) {
      case OldMember::Next::kJoin:
        return Join(member);
      case OldMember::Next::kSync:
        return Sync(member);
      case OldMember::Next::kBeat:
        shard_->Heartbeat(member.group, {{member.id, std::nullopt}, member.generation},
                          [this, &member](ErrorCode error) { Recover(member, error); });
    }
  }
  void Recover(OldMember& member, ErrorCode error) {
    if (error == ErrorCode::kNone) return;
    member.next = OldMember::Next::kJoin;
    if (error != ErrorCode::kRebalanceInProgress) member.id.clear();
  }
  void Join(OldMember& member) {
    if (member.id.empty()) member.group = AnyGroup();
    JoinRequest request = JoinOf(member.id);
    request.dialect.member_id_required = false;
    request.protocols = {{"range", Subscription()}};
    member.waits = true;
    shard_->Join(member.group, request, [this, &member](const JoinResult& result) {
      member.waits = false;
      if (result.error != ErrorCode::kNone) return Recover(member, result.error);
      member.id = result.member_id;
      member.generation = result.generation;
      member.next = OldMember::Next::kSync;
    });
  }
  void Sync(OldMember& member) {
    SyncRequest request;
    request.caller = {{member.id, std::nullopt}, member.generation};
    request.assignments.push_back(
        {member.id, EncodeConsumerAssignment({{TopicId(1), {0, 1, 2, 3}}}, 3, *topics_)});
    member.waits = true;
    shard_->Sync(member.group, request, [this, &member](const SyncResult& result) {
      member.waits = false;
      member.next = OldMember::Next::kBeat;
      if (result.error != ErrorCode::kNone) return Recover(member, result.error);
      Look();
      if (!IsMember(member.group, member.id)) return;
      const ReplayedGroup& stored = Stored(member.group);
      // The group may have gone over since, and on.
      const bool is_stored =
          stored.consumer ? stored.consumer->members.contains(member.id)
                          : stored.snapshot && stored.snapshot->generation >= member.generation;
      EXPECT_TRUE(is_stored) << member.id << " in " << member.group;
    });
  }
  void Leave(OldMember& member) {
    member.waits = true;
    shard_->Leave(member.group, {{member.id, std::nullopt}},
                  [this, &member, id = member.id](const LeaveResult& result) {
                    member.waits = false;
                    member.next = OldMember::Next::kJoin;
                    member.id.clear();
                    if (result.error != ErrorCode::kNone) return;
                    Look();
                    const ReplayedGroup& stored = Stored(member.group);
                    EXPECT_FALSE(stored.consumer && stored.consumer->members.contains(id)) << id;
                  });
  }

  // --- administrators ---

  void CommitSome() {
    const std::string group = AnyGroup();
    const TopicPartition tp{"orders", PartitionId(Roll(4))};
    const std::int64_t offset = ++offsets_;
    shard_->Commit(group, CommitOf({{tp, offset}}), [=, this](const std::vector<ErrorCode>& codes) {
      if (codes.at(0) != ErrorCode::kNone) return;
      Look();
      const auto stored = Stored(group).offsets.Find(tp.topic, tp.partition);
      ASSERT_TRUE(stored.has_value());
      EXPECT_EQ(stored->offset, Offset(offset));
    });
  }
  void DeleteSome() {
    const std::string group = AnyGroup();
    if (Chance(2)) {
      shard_->DeleteOffsets(group, {kOrders0, kOrders1}, [](const OffsetDeleteResult&) {});
    } else {
      shard_->DeleteGroup(group, [](ErrorCode) {});
    }
  }

  // --- the end ---

  struct View {
    std::string state;
    std::set<std::string> members;
    std::optional<ConsumerGroupDescription> consumer;
    std::map<TopicPartition, Offset> offsets;
    bool operator==(const View&) const = default;
  };
  View Describe(const std::string& group) {
    View view;
    const ConsumerGroupDescription consumer = shard_->DescribeConsumerGroup(group);
    if (consumer.error == ErrorCode::kNone) view.consumer = consumer;
    const GroupDescription classic = shard_->Describe(group);
    view.state = classic.state;
    for (const DescribedMember& member : classic.members) {
      view.members.insert(member.identity.member_id);
    }
    for (const FetchedOffset& one : shard_->FetchAll(group, {}).offsets) {
      view.offsets.emplace(one.tp, one.offset->offset);
    }
    return view;
  }
  void ExpectTheSameAfterARestart() {
    log_fails_ = false;
    SetAppends(FakePartitionLog::Appends::kHeld);
    FinishAppends();
    for (const std::string& group : kGroups) {
      // Changes nothing, but what could not be written goes with it.
      SendBeat(group, BeatOf("nobody", 1));
      FinishAppends();
    }
    std::map<std::string, View> before;
    for (const std::string& group : kGroups) before[group] = Describe(group);
    Crash();
    for (const std::string& group : kGroups) {
      const View after = Describe(group);
      EXPECT_EQ(after.offsets, before[group].offsets) << group;
      EXPECT_EQ(after.consumer, before[group].consumer) << group;
      // A group that rebalances comes back as it was before.
      const std::string& state = before[group].state;
      if (state != "Empty" && state != "Stable") continue;
      // Nothing is on record of a group whose first commit was refused.
      if (state == "Empty" && before[group].offsets.empty()) continue;
      EXPECT_EQ(after.state, state) << group;
      EXPECT_EQ(after.members, before[group].members) << group;
    }
  }

  std::mt19937 random_;
  std::vector<NewMember> new_members_;
  std::vector<OldMember> old_members_;
  std::int64_t offsets_ = 0;
  bool log_fails_ = false;
  GroupReplay replay_;
  std::size_t seen_ = 0;  // batches
};

TEST(GroupShardSimulationTest, TheLogSaysWhatTheMembersWereTold) {
  ForEachSeed("GNEISS_SHARD", 300, [](std::uint32_t seed) { Simulation(seed).Run(); });
}

}  // namespace
}  // namespace gneiss::server
