// SPDX-License-Identifier: Apache-2.0
//
// Members that join one consumer group of KIP-848 at the same moment: while the log writes
// for the first of them, all others come.
#include <benchmark/benchmark.h>

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "server/coordinator/group/group_shard.h"
#include "server/testing/fake_partition_log.h"

namespace gneiss::server {
namespace {

// One topic of 1000 partitions.
class OneTopic final : public GroupTopics {
 public:
  std::optional<GroupTopic> Find(std::string_view name) const override {
    return name == topic_.name ? std::optional(topic_) : std::nullopt;
  }
  std::optional<GroupTopic> Find(const Uuid& id) const override {
    return id == topic_.id ? std::optional(topic_) : std::nullopt;
  }
  std::vector<std::string> Names() const override { return {topic_.name}; }
  std::int64_t version() const override { return 1; }

 private:
  const GroupTopic topic_{.id = Uuid{{7}}, .name = "orders", .partition_count = 1000};
};

ConsumerHeartbeatRequest JoinOf(std::int64_t number) {
  ConsumerHeartbeatRequest request;
  request.identity.member_id = "member-" + std::to_string(number);
  request.client_id = "consumer";
  request.client_host = "/127.0.0.1";
  request.rebalance_timeout = std::chrono::milliseconds(60'000);
  request.topic_names = {"orders"};
  request.owned.emplace();
  return request;
}

void BM_JoinTogether(benchmark::State& state) {
  using testing::FakePartitionLog;
  auto topics = std::make_shared<const OneTopic>();
  const ConsumerGroupSources sources{.topics = [topics] { return topics; },
                                     .settings =
                                         [](const std::string&) {
                                           ConsumerGroupSettings settings;
                                           settings.assignors = {FindAssignor("uniform")};
                                           return settings;
                                         },
                                     .post = [](const std::function<void()>&) {}};
  Clock& clock = Clock::System();
  for (auto _ : state) {
    const auto log =
        std::make_shared<FakePartitionLog>(TopicPartition{"__consumer_offsets", PartitionId(0)});
    log->SetAppends(FakePartitionLog::Appends::kHeld);
    auto partition =
        std::make_shared<const Partition>(Partition{.tp = log->topic_partition(),
                                                    .topic_id = {},
                                                    .leader_epoch = LeaderEpoch(0),
                                                    .log = log,
                                                    .config = std::make_shared<TopicConfig>()});
    const auto shard = std::make_shared<GroupShard>(
        ShardSettings(), [partition] { return partition; }, sources, clock);
    shard->StartEmpty();
    std::int64_t joined = 0;
    for (std::int64_t i = 0; i < state.range(0); ++i) {
      shard->ConsumerHeartbeat("g", JoinOf(i), [&joined](const ConsumerHeartbeatResult& result) {
        joined += result.error == ErrorCode::kNone ? 1 : 0;
      });
    }
    while (log->held_appends() > 0) log->FinishAppend();
    if (joined != state.range(0)) state.SkipWithError("not everybody has joined");
    state.counters["records"] = static_cast<double>(log->offsets().log_end.value());
    shard->Close(ErrorCode::kNotCoordinator);
  }
}
BENCHMARK(BM_JoinTogether)
    ->Arg(500)
    ->Arg(1000)
    ->Arg(2000)
    ->Arg(5000)
    ->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace gneiss::server
