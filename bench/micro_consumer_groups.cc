// SPDX-License-Identifier: Apache-2.0
//
// The coordinator's part in a consumer group (KIP-848) of 5000 members, each of which reads the
// same 1000 topics: what one member's event costs.
#include <benchmark/benchmark.h>

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/big_endian.h"
#include "server/coordinator/group/consumer/consumer_group.h"

namespace gneiss::server {
namespace {

constexpr std::int32_t kTopics = 1000;
constexpr std::int32_t kPartitionsPerTopic = 10;
constexpr int kMembers = 5000;

class BenchTopics final : public GroupTopics {
 public:
  BenchTopics() {
    for (std::int32_t number = 0; number < kTopics; ++number) {
      GroupTopic topic{.id = {},
                       .name = "some.topic.of.a.company." + std::to_string(number),
                       .partition_count = kPartitionsPerTopic};
      StoreBigEndian(topic.id.bytes.data(), number);
      by_id_.emplace(topic.id, topic);
      by_name_.emplace(topic.name, std::move(topic));
    }
  }
  std::optional<GroupTopic> Find(std::string_view name) const override {
    const auto found = by_name_.find(name);
    return found == by_name_.end() ? std::nullopt : std::optional(found->second);
  }
  std::optional<GroupTopic> Find(const Uuid& id) const override {
    const auto found = by_id_.find(id);
    return found == by_id_.end() ? std::nullopt : std::optional(found->second);
  }
  std::vector<std::string> Names() const override {
    std::vector<std::string> names;
    for (const auto& [name, topic] : by_name_) names.push_back(name);
    return names;
  }
  std::int64_t version() const override { return 1; }

 private:
  std::map<std::string, GroupTopic, std::less<>> by_name_;
  std::map<Uuid, GroupTopic> by_id_;
};

// A group whose time stands still until it is moved.
class BenchGroup {
 public:
  BenchGroup() {
    settings_.assignors = {FindAssignor("uniform")};
    for (int member = 0; member < kMembers; ++member) Join(member);
    Pass(std::chrono::seconds(2));
    epoch_ = Join(kMembers).member_epoch;
  }

  ConsumerHeartbeatResult Join(int member) {
    ConsumerHeartbeatRequest request = RequestOf(member, kJoinEpoch);
    request.rebalance_timeout = std::chrono::minutes(5);
    request.topic_names = names_;
    request.owned.emplace();
    return group_.Heartbeat(request, context()).result;
  }
  ConsumerHeartbeatResult Beat(int member, std::int32_t epoch) {
    return group_.Heartbeat(RequestOf(member, epoch), context()).result;
  }
  void Pass(std::chrono::milliseconds time) {
    now_.steady += time;
    now_.wall_ms += time.count();
  }
  std::int32_t epoch() const { return epoch_; }

 private:
  static ConsumerHeartbeatRequest RequestOf(int member, std::int32_t epoch) {
    ConsumerHeartbeatRequest request;
    request.identity.member_id = "member-" + std::to_string(member);
    request.member_epoch = epoch;
    return request;
  }
  ConsumerGroupContext context() const { return {name_, settings_, topics_, now_}; }

  const std::string name_ = "group";
  const BenchTopics topics_;
  const std::vector<std::string> names_ = topics_.Names();
  ConsumerGroupSettings settings_;
  Instant now_{.steady = TimePoint(std::chrono::hours(1)), .wall_ms = 1'000'000'000};
  ConsumerGroup group_;
  std::int32_t epoch_ = 0;
};

// Most of them do not have the group assigned anew, see group.consumer.assignment.interval.ms.
void BM_JoinAndLeave(benchmark::State& state) {
  BenchGroup group;
  for (auto _ : state) {
    group.Join(kMembers + 1);
    group.Beat(kMembers + 1, kLeaveEpoch);
  }
}
BENCHMARK(BM_JoinAndLeave)->Unit(benchmark::kMicrosecond);

void BM_JoinThatAssigns(benchmark::State& state) {
  BenchGroup group;
  int member = kMembers;
  for (auto _ : state) {
    group.Pass(std::chrono::seconds(2));
    group.Join(++member);
  }
}
BENCHMARK(BM_JoinThatAssigns)->Unit(benchmark::kMillisecond)->Iterations(10);

void BM_Heartbeat(benchmark::State& state) {
  BenchGroup group;
  for (auto _ : state) benchmark::DoNotOptimize(group.Beat(kMembers, group.epoch()));
}
BENCHMARK(BM_Heartbeat)->Unit(benchmark::kMicrosecond);

}  // namespace
}  // namespace gneiss::server
