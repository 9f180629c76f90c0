// SPDX-License-Identifier: Apache-2.0
#include "server/delay/timer_target.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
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

PartitionId TargetPartitionOf(const engine::Timer& timer, std::size_t partitions) {
  return PartitionId(
      static_cast<std::int32_t>(records::Murmur2(DeliveredKeyOf(timer)) % partitions));
}

// One call of Deliver.
class TimerSender {
 public:
  using Timers = std::vector<engine::Timer>;
  struct Part {
    PartitionId partition;
    Timers timers;
  };

  TimerSender(const TimerTarget::Parts& parts, const TopicPartition& source,
              const TopicImage& target)
      : parts_(parts), source_(source), target_(target) {}

  void Send(BrokerId leader, std::vector<Part> batches) {
    std::vector<SharedBytes> built;
    for (const Part& part : batches) {
      // Every client can read gzip, unlike the producer's codec.
      const bool compresses = std::ranges::any_of(part.timers, &engine::Timer::was_compressed);
      built.push_back(
          Build(part.timers, compresses ? records::Codec::kGzip : records::Codec::kNone));
    }
    SendBuilt(leader, std::move(batches), built);
  }

  const std::vector<TopicPartition>& written() const { return written_; }
  Delivery Take() && { return std::move(delivery_); }

 private:
  // Empty if it cannot be built, which the target refuses.
  SharedBytes Build(std::span<const engine::Timer> timers, records::Codec codec) const {
    records::BatchBuilder builder({.codec = codec});
    const TimestampMs now = parts_.clock.WallMs();
    const std::string prefix = source_.ToString() + "@";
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
    return SharedBytes::Own(builder.Build().value_or(""));
  }

  // The batches of one timer, in the order in which they are tried. Each is smaller than the last.
  std::vector<SharedBytes> EncodingsOf(const engine::Timer& timer) const {
    using enum records::Codec;
    std::vector<SharedBytes> encodings;
    for (const records::Codec codec : {kNone, kGzip, kZstd}) {
      SharedBytes batch = Build({&timer, 1}, codec);
      if (encodings.empty() || batch.size() < encodings.back().size())
        encodings.push_back(std::move(batch));
    }
    return encodings;
  }

  void SendBuilt(BrokerId leader, std::vector<Part> batches,
                 const std::vector<SharedBytes>& built) {
    client::Produce call{.timeout_ms = kTimerProduceTimeoutMs};
    for (std::size_t i = 0; i < batches.size(); ++i)
      call.partitions.push_back({{target_.name, batches[i].partition}, built[i], target_.id});
    const Result<client::Produce::Reply> reply = leader < BrokerId(0)
                                                     ? Fail(Errc::kNotLeader, "it has no leader")
                                                     : parts_.produce(leader, call);
    for (std::size_t i = 0; i < batches.size(); ++i) {
      if (reply) {
        OnProduced(leader, std::move(batches[i]), built[i].size(), reply->partitions[i]);
      } else {
        LeaveWaiting(batches[i], reply.error().detail);
      }
    }
  }

  void LeaveWaiting(const Part& part, const std::string& why) {
    delivery_.unavailable.try_emplace(part.partition, why);
    delivery_.oldest_waiting = std::min(delivery_.oldest_waiting, part.timers.front().time);
  }

  void OnProduced(BrokerId leader, Part part, std::size_t bytes,
                  const client::Produce::Produced& result) {
    using enum protocol::ErrorCode;
    const auto error = protocol::ErrorCodeFromWire(result.error_code);
    if (error == kNone) {
      written_.push_back({target_.name, part.partition});
      std::ranges::move(part.timers, std::back_inserter(delivery_.delivered));
      return;
    }
    std::string problem(ToString(error));
    if (const auto message = client::ErrorMessageOf(result)) problem += ": " + *message;
    const bool is_too_large = client::IsOneOf(error, {kMessageTooLarge, kRecordListTooLarge});
    if (!is_too_large && !client::IsOneOf(error, {kInvalidRecord, kPolicyViolation}))
      return LeaveWaiting(part, problem);
    if (is_too_large && part.timers.size() == 1) {
      const std::vector<SharedBytes> encodings = EncodingsOf(part.timers.front());
      for (const SharedBytes& batch : encodings) {
        if (batch.size() < bytes) return SendBuilt(leader, {std::move(part)}, {batch});
      }
      if (encodings.front().size() < too_large_.uncompressed)
        too_large_ = {encodings.front().size(), encodings.back().size()};
    }
    if (part.timers.size() == 1) return Refuse(std::move(part.timers.front()), problem);
    std::set<std::int32_t> named;
    for (const auto& record : result.record_errors) named.insert(record.batch_index);
    Timers rest;
    for (std::size_t i = 0; i < part.timers.size(); ++i) {
      if (named.contains(static_cast<std::int32_t>(i))) {
        Refuse(std::move(part.timers[i]), problem);
      } else {
        rest.push_back(std::move(part.timers[i]));
      }
    }
    const auto middle = rest.begin() + std::ssize(rest) / 2;
    SendAgain(leader, part.partition, {rest.begin(), middle});
    SendAgain(leader, part.partition, {middle, rest.end()});
  }

  // By both sizes, since a target with compression.type judges a batch after it has transcoded it.
  bool IsKnownTooLarge(const engine::Timer& timer) const {
    return too_large_.uncompressed != SIZE_MAX &&
           Build({&timer, 1}, records::Codec::kNone).size() >= too_large_.uncompressed &&
           EncodingsOf(timer).back().size() >= too_large_.compressed;
  }

  // A part of a refused batch. What is known to be too large costs no request.
  void SendAgain(BrokerId leader, PartitionId partition, std::span<engine::Timer> timers) {
    Part part{partition, {}};
    for (engine::Timer& timer : timers) {
      if (IsKnownTooLarge(timer)) {
        Refuse(std::move(timer), std::string(ToString(protocol::ErrorCode::kMessageTooLarge)));
      } else {
        part.timers.push_back(std::move(timer));
      }
    }
    if (part.timers.empty()) return;
    if (delivery_.unavailable.contains(partition))
      return LeaveWaiting(part, "");  // keeps the order
    Send(leader, {std::move(part)});
  }

  void Refuse(engine::Timer timer, const std::string& why) {
    LOG_BURST(WARNING, "the target refuses a timer, which stays pending")
        << " partition=" << source_ << " offset=" << timer.offset << " target=" << target_.name
        << ": " << why;
    delivery_.refusal = "offset " + std::to_string(timer.offset.value()) + ": " + why;
    delivery_.refused.push_back(std::move(timer));
  }

  const TimerTarget::Parts& parts_;
  const TopicPartition& source_;
  const TopicImage& target_;
  Delivery delivery_;
  std::vector<TopicPartition> written_;
  // Of the smallest timer that the target has refused for its size in every encoding.
  struct Sizes {
    std::size_t uncompressed = SIZE_MAX;
    std::size_t compressed = SIZE_MAX;
  } too_large_;
};

}  // namespace

std::shared_ptr<const TopicImage> TimerTarget::TargetOf(const Partition& source) const {
  auto target = parts_.metadata.image()->FindTopic(source.config->events.delay_target.value_or(""));
  return target == nullptr || target->partitions.empty() ? nullptr : target;
}

engine::TimerFilter TimerTarget::FilterFor(
    const Partition& source, const std::map<PartitionId, std::string>& partitions) const {
  return [target = TargetOf(source), &partitions](const engine::Timer& timer) {
    return target != nullptr &&
           partitions.contains(TargetPartitionOf(timer, target->partitions.size()));
  };
}

Delivery TimerTarget::Deliver(const Partition& source, std::vector<engine::Timer> timers) const {
  const auto target = TargetOf(source);
  if (target == nullptr) return {.status = Fail(Errc::kNotFound, "the target does not exist")};
  std::map<PartitionId, std::vector<engine::Timer>> by_partition;
  for (engine::Timer& timer : timers) {
    const PartitionId partition = TargetPartitionOf(timer, target->partitions.size());
    by_partition[partition].push_back(std::move(timer));
  }
  std::map<BrokerId, std::vector<TimerSender::Part>> by_leader;
  for (auto& [partition, batch] : by_partition) {
    const BrokerId leader = target->partitions[static_cast<std::size_t>(partition.value())].leader;
    by_leader[leader].push_back({partition, std::move(batch)});
  }
  TimerSender sender(parts_, source.tp, *target);
  for (auto& [leader, batches] : by_leader) sender.Send(leader, std::move(batches));
  // Otherwise a power cut could keep the tombstone and lose the record.
  if (const Status synced = parts_.sync(sender.written()); !synced)
    return {.status = Fail(Errc::kStorage, synced.error().detail)};
  return std::move(sender).Take();
}

}  // namespace gneiss::server
