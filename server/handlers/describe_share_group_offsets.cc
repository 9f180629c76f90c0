// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/describe_share_group_offsets.h"

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "server/base/loops/await_callback.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/handlers/common/answer_bound.h"
#include "server/handlers/common/group_version.h"
#include "server/handlers/common/share_offsets.h"
#include "server/handlers/common/unauthorized.h"
#include "server/handlers/common/upstream_lookup.h"
#include "server/share/lag/share_lag.h"
#include "server/upstream/upstream.h"

namespace gneiss::server {
namespace {

// Lays out the response without offsets, then fills in those of the partitions that have state.
class ShareOffsetsDescriber {
 public:
  using Request = protocol::DescribeShareGroupOffsetsRequest;
  using Response = protocol::DescribeShareGroupOffsetsResponse;

  explicit ShareOffsetsDescriber(RequestContext& ctx)
      : ctx_(ctx), access_(AccessOf(ctx)), bound_(ctx) {}

  // False if the response will not be sent.
  bool AddGroup(const Request::DescribeShareGroupOffsetsRequestGroup& asked) {
    if (!bound_.AddGroup()) return false;
    auto& group = response_.groups.emplace_back();
    group.group_id = asked.group_id;
    group.error_code =
        ToWire(CheckShareOffsetsAccess(ctx_, AclOperation::kDescribe, asked.group_id).error);
    if (group.error_code != 0) return true;
    const ShareGroupPartitions known = ctx_.broker().groups().SharePartitions(asked.group_id);
    group.error_code = ToWire(known.error);
    if (group.error_code != 0) return true;
    if (asked.topics) {
      for (const AskedTopic& topic : *asked.topics) AddTopic(topic, known.topics);
    } else {
      for (const auto& [id, topic] : known.topics) {
        if (!access_.AllowsTopic(AclOperation::kDescribe, topic.name)) continue;
        AddTopic({topic.name, {topic.partitions.begin(), topic.partitions.end()}}, known.topics);
      }
    }
    return !bound_.is_exceeded();
  }

  std::vector<SharePartitionKey> TakeKeys() { return std::move(keys_); }

  Response Finish(const std::vector<ShareLag>& lags) {
    for (std::size_t i = 0; i < lags.size(); ++i) {
      const Slot& slot = slots_[i];
      auto& partition = response_.groups[slot.group].topics[slot.topic].partitions[slot.partition];
      SetShareStateError({lags[i].error, lags[i].error_message}, partition);
      partition.start_offset = lags[i].start_offset;
      partition.leader_epoch = lags[i].leader_epoch;
      if (ctx_.version() >= 1) partition.lag = lags[i].lag;
    }
    return std::move(response_);
  }

 private:
  using AskedTopic = Request::DescribeShareGroupOffsetsRequestTopic;
  struct Slot {
    std::size_t group;
    std::size_t topic;
    std::size_t partition;
  };

  void AddTopic(const AskedTopic& asked, const ShareTopics& known) {
    auto& group = response_.groups.back();
    const std::size_t count = asked.partitions.size();
    if (!bound_.AddTopic(count) || !bound_.Add(count * group.group_id.size())) return;
    auto& topic = group.topics.emplace_back();
    topic.topic_name = asked.topic_name;
    ShareStateError refusal;
    if (!access_.MayTopic(AclOperation::kDescribe, asked.topic_name)) {
      refusal = ShareAuthorizationError(ErrorCode::kTopicAuthorizationFailed);
    } else if (const auto found = ctx_.broker().metadata().image()->FindTopic(asked.topic_name)) {
      topic.topic_id = found->id;
    }
    const auto state = known.find(topic.topic_id);
    for (const std::int32_t index : asked.partitions) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition_index = index;
      partition.start_offset = -1;
      SetShareStateError(refusal, partition);
      if (state == known.end() || !state->second.partitions.contains(index)) continue;
      keys_.push_back({group.group_id, topic.topic_id, PartitionId(index)});
      slots_.push_back(
          {response_.groups.size() - 1, group.topics.size() - 1, topic.partitions.size() - 1});
    }
  }

  RequestContext& ctx_;
  const Access access_;
  AnswerBound bound_;
  Response response_;
  std::vector<SharePartitionKey> keys_;
  std::vector<Slot> slots_;  // where each key is in the response
};

}  // namespace

boost::asio::awaitable<DescribeShareGroupOffsetsHandler::Response>
DescribeShareGroupOffsetsHandler::Handle(RequestContext& ctx, Request request) {
  ShareOffsetsDescriber describer(ctx);
  for (const auto& group : request.groups) {
    if (!describer.AddGroup(group)) co_return Response();
  }
  const Broker& broker = ctx.broker();
  const ShareLagSources sources{
      .metadata = broker.metadata(),
      .partitions = broker.partitions(),
      .persister = broker.share_persister(),
      .peers = broker.peer_calls(),
      .copies = MayAskUpstream(ctx) ? &broker.upstream()->copies() : nullptr};
  auto start = [&](auto done) { ReadShareLags(sources, describer.TakeKeys(), std::move(done)); };
  const std::vector<ShareLag> lags = co_await AwaitCallback<std::vector<ShareLag>>(start);
  co_return describer.Finish(lags);
}

}  // namespace gneiss::server
