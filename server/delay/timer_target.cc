// SPDX-License-Identifier: Apache-2.0
#include "server/delay/timer_target.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "protocol/records/batch_builder.h"
#include "protocol/records/event_headers.h"
#include "protocol/records/murmur2.h"
#include "server/base/burst_log.h"
#include "server/base/error_mapping.h"
#include "server/net/client/retry.h"

namespace gneiss::server {
namespace {

// A retry after a timeout writes duplicates, so this outlasts the fencing of a dead follower.
constexpr std::int32_t kTimerProduceTimeoutMs = 20'000;

std::string_view DeliveredKeyOf(const engine::Timer& timer) {
  return records::DeliverKeyOf(timer.headers()).value_or(std::nullopt).value_or(timer.key);
}

// One call of Deliver.
struct TimerSender {
  struct Part {
    PartitionId partition;
    std::span<engine::Timer> timers;
  };

  const TimerTarget::Parts& parts;
  const TopicPartition& source;
  const TopicImage& target;
  Delivery delivery{};
  std::vector<TopicPartition> written{};

  Result<std::string> Build(std::span<const engine::Timer> timers) const {
    records::BatchBuilder builder;
    const TimestampMs now = parts.clock.WallMs();
    const std::string prefix = source.ToString() + "@";
    std::vector<records::HeaderView> headers;
    for (const engine::Timer& timer : timers) {
      headers.clear();
      for (const records::HeaderView& header : timer.headers()) {
        if (!header.key.starts_with(records::kOwnHeaderPrefix)) headers.push_back(header);
      }
      const std::string origin = prefix + std::to_string(timer.offset.value());
      headers.push_back({records::kDelaySourceHeader, origin});
      builder.Add(records::NewRecord{now, DeliveredKeyOf(timer), timer.value, headers});
    }
    return builder.Build();
  }

  Status Send(BrokerId leader, const std::vector<Part>& batches) {
    if (leader < BrokerId(0))
      return Fail(Errc::kNotLeader, "a partition of the target has no leader");
    client::Produce call{.timeout_ms = kTimerProduceTimeoutMs};
    for (const Part& part : batches) {
      GNEISS_ASSIGN_OR_RETURN(std::string batch, Build(part.timers));
      call.partitions.push_back(
          {{target.name, part.partition}, SharedBytes::Own(std::move(batch)), target.id});
    }
    GNEISS_ASSIGN_OR_RETURN(const auto reply, parts.produce(leader, call));
    Status status;
    for (std::size_t i = 0; i < batches.size(); ++i) {
      if (Status taken = OnProduced(leader, batches[i], reply.partitions[i]); !taken)
        status = std::move(taken);
    }
    return status;
  }

  Status OnProduced(BrokerId leader, const Part& part, const client::Produce::Produced& result) {
    using enum protocol::ErrorCode;
    const auto error = protocol::ErrorCodeFromWire(result.error_code);
    if (error == kNone) {
      written.push_back({target.name, part.partition});
      std::ranges::move(part.timers, std::back_inserter(delivery.delivered));
      return {};
    }
    std::string problem(ToString(error));
    if (const auto message = client::ErrorMessageOf(result)) problem += ": " + *message;
    if (!client::IsOneOf(error,
                         {kInvalidRecord, kPolicyViolation, kMessageTooLarge, kRecordListTooLarge}))
      return Fail(Errc::kWouldBlock, problem);
    if (const std::size_t half = part.timers.size() / 2; half > 0) {
      GNEISS_RETURN_IF_ERROR(Send(leader, {{part.partition, part.timers.first(half)}}));
      return Send(leader, {{part.partition, part.timers.subspan(half)}});
    }
    LOG_BURST(WARNING, "the target refuses a timer, which stays pending")
        << " partition=" << source << " offset=" << part.timers.front().offset
        << " target=" << target.name << ": " << problem;
    delivery.refused.push_back(std::move(part.timers.front()));
    return {};
  }
};

}  // namespace

Delivery TimerTarget::Deliver(const Partition& source, std::vector<engine::Timer> timers) const {
  const auto target =
      parts_.metadata.image()->FindTopic(source.config->events.delay_target.value_or(""));
  if (target == nullptr || target->partitions.empty())
    return {.status = Fail(Errc::kNotFound, "the target does not exist")};
  std::map<std::size_t, std::vector<engine::Timer>> by_partition;
  for (engine::Timer& timer : timers) {
    const std::size_t index = records::Murmur2(DeliveredKeyOf(timer)) % target->partitions.size();
    by_partition[index].push_back(std::move(timer));
  }
  std::map<BrokerId, std::vector<TimerSender::Part>> by_leader;
  for (auto& [index, batch] : by_partition)
    by_leader[target->partitions[index].leader].push_back(
        {PartitionId(static_cast<std::int32_t>(index)), batch});
  TimerSender sender{parts_, source.tp, *target};
  for (const auto& [leader, batches] : by_leader) {
    if (Status sent = sender.Send(leader, batches); !sent) sender.delivery.status = std::move(sent);
  }
  // Otherwise a power cut could keep the tombstone and lose the record.
  if (Status synced = parts_.sync(sender.written); !synced) return {.status = std::move(synced)};
  return std::move(sender.delivery);
}

}  // namespace gneiss::server
