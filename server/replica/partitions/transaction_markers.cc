// SPDX-License-Identifier: Apache-2.0
#include "server/replica/partitions/transaction_markers.h"

#include <algorithm>
#include <exception>
#include <memory>

#include <glog/logging.h>
#include <boost/asio/this_coro.hpp>

#include "engine/api/commit_burst.h"
#include "protocol/records/control_record.h"
#include "server/base/internal_topic_names.h"
#include "server/metadata/topic_config.h"
#include "server/replica/partitions/marker_wait.h"
#include "server/replica/partitions/partition_lookup.h"

namespace gneiss::server {

namespace asio = boost::asio;

namespace {

using Appended = Result<engine::AppendResult>;

engine::AppendTerms TermsOf(const Partition& partition) {
  return {.as = partition.leader_epoch, .acks = engine::Acks::kInSync};
}

ErrorCode CodeOf(const Appended& appended) {
  if (appended) return ErrorCode::kNone;
  // The others of a joint write: nothing is wrong with them.
  if (appended.error().code == Errc::kWouldBlock) return ErrorCode::kNotEnoughReplicas;
  return ToKafka(appended.error().code);
}

}  // namespace

records::ValidatedBatch MakeMarkerBatch(const TransactionMarker& marker, const TopicConfig& config,
                                        TimestampMs now) {
  const records::TransactionMarker record{
      .type = marker.committed ? records::ControlType::kCommit : records::ControlType::kAbort,
      .coordinator_epoch = marker.coordinator_epoch};
  std::string bytes =
      records::BuildMarkerBatch(record, marker.producer_id, marker.producer_epoch, now);
  const records::ValidationRules rules{.origin = records::AppendOrigin::kCoordinator,
                                       .timestamp_type = config.timestamp_type};
  records::ValidationResult valid =
      records::ValidateForAppend(SharedBytes::Own(std::move(bytes)), rules, now);
  CHECK(valid.has_value()) << valid.error().detail;  // it was made here
  return std::move(*valid);
}

TransactionMarkers::Targets TransactionMarkers::FindTargets(
    const std::vector<TopicPartition>& partitions, const CoordinatorAppend* completion,
    Codes& codes) const {
  const PartitionFinder finder(parts_.partitions, parts_.metadata.image(), parts_.self);
  Targets targets;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    PartitionLookup found = finder.Find(partitions[i].topic, partitions[i].partition);
    codes[i] = found.error;
    // A copy has no records of local transactions, and a marker would take an offset of upstream's.
    if (found.error == ErrorCode::kNone && found.partition->config->link.IsCopy()) continue;
    if (found.error == ErrorCode::kNone && parts_.lacks_replicas &&
        parts_.lacks_replicas(*found.partition)) {
      codes[i] = ErrorCode::kNotEnoughReplicas;
      continue;
    }
    if (found.error == ErrorCode::kNotLeaderOrFollower && completion != nullptr &&
        parts_.elsewhere) {
      const BrokerId leader = finder.FindLeader(partitions[i].topic, partitions[i].partition).id;
      if (leader.value() >= 0 && leader != parts_.self) targets.elsewhere[leader].push_back(i);
    }
    if (found.error != ErrorCode::kNone) continue;
    const bool joins = completion != nullptr &&
                       engine::CanJoin(*completion->partition->log, *found.partition->log);
    (joins ? targets.joined : targets.alone).push_back({std::move(found.partition), i});
  }
  return targets;
}

engine::JointAppend TransactionMarkers::AppendOf(const TransactionMarker& marker,
                                                 const Target& target,
                                                 engine::AppendDone done) const {
  const Partition& partition = *target.partition;
  if (partition.tp.topic == kOffsetsTopic) {
    done = [this, id = partition.tp.partition, marker,
            told = std::move(done)](Appended appended) mutable {
      if (appended) on_group_marker_(id, marker);
      told(std::move(appended));
    };
  }
  return {.log = partition.log,
          .batch = MakeMarkerBatch(marker, *partition.config, parts_.clock.WallMs()),
          .terms = {.as = partition.leader_epoch,
                    .acks = engine::Acks::kInSync,
                    .transaction_version = marker.transaction_version,
                    .sync = marker.sync},
          .done = std::move(done)};
}

void TransactionMarkers::Append(const TransactionMarker& marker, const Target& target,
                                engine::AppendDone done) const {
  engine::JointAppend append = AppendOf(marker, target, std::move(done));
  append.log->Append(std::move(append.batch), append.terms, std::move(append.done));
}

std::shared_ptr<TransactionMarkers::CodesOfOthers> TransactionMarkers::WriteElsewhere(
    const TransactionMarker& marker, const std::vector<TopicPartition>& partitions,
    const Targets& targets) const {
  if (targets.elsewhere.empty()) return nullptr;
  auto codes = CodesOfOthers::Create(targets.elsewhere.size());
  std::size_t slot = 0;
  for (const auto& [leader, indexes] : targets.elsewhere) {
    std::vector<TopicPartition> led;
    for (const std::size_t i : indexes) led.push_back(partitions[i]);
    parts_.elsewhere(leader, marker, led, codes->Slot(slot++));
  }
  return codes;
}

asio::awaitable<void> TransactionMarkers::WriteAlone(const TransactionMarker& marker,
                                                     std::span<const Target> targets,
                                                     Codes& codes) const {
  const auto appends = Completions<Appended>::Create(targets.size());
  MarkerWait wait(co_await asio::this_coro::executor, parts_.replica_timeout,
                  parts_.lacks_replicas);
  {
    const engine::CommitBurst burst;
    for (std::size_t i = 0; i < targets.size(); ++i) {
      Append(marker, targets[i], wait.Guard(targets[i].partition, appends->Slot(i)));
    }
  }
  const std::vector<Appended> results = co_await All(appends);
  for (std::size_t i = 0; i < targets.size(); ++i) codes[targets[i].index] = CodeOf(results[i]);
}

// False: a partition has gone elsewhere meanwhile, and nothing is written.
asio::awaitable<bool> TransactionMarkers::WriteTogether(const TransactionMarker& marker,
                                                        std::span<const Target> targets,
                                                        const CoordinatorAppend& completion,
                                                        Codes& codes) const {
  const auto appends = Completions<Appended>::Create(targets.size() + 1);
  std::vector<engine::JointAppend> joint;
  joint.reserve(targets.size() + 1);
  for (std::size_t i = 0; i < targets.size(); ++i) {
    joint.push_back(AppendOf(marker, targets[i], appends->Slot(i)));
  }
  joint.push_back({.log = completion.partition->log,
                   .batch = completion.batch,
                   .terms = TermsOf(*completion.partition),
                   .done = appends->Slot(targets.size())});
  engine::AppendTogether(std::move(joint));
  const std::vector<Appended> results = co_await All(appends);
  const bool cannot_join = std::ranges::all_of(results, [](const Appended& result) {
    return !result && result.error().code == Errc::kWouldBlock;
  });
  if (cannot_join) co_return false;
  for (std::size_t i = 0; i < targets.size(); ++i) codes[targets[i].index] = CodeOf(results[i]);
  codes.back() = CodeOf(results.back());
  co_return true;
}

// The coordinator waits for an answer whatever happens, and the transaction stays open until then.
asio::awaitable<std::vector<ErrorCode>> TransactionMarkers::WriteMarkers(
    TransactionMarker marker, std::vector<TopicPartition> partitions,
    std::optional<CoordinatorAppend> completion) {
  Codes codes(partitions.size() + (completion ? 1 : 0), ErrorCode::kNotEnoughReplicas);
  try {
    codes = co_await TryToWrite(marker, std::move(partitions), std::move(completion));
  } catch (const std::exception& error) {
    LOG_EVERY_T(ERROR, 10) << "a transaction could not be ended producer_id=" << marker.producer_id
                           << " what=" << error.what();
  }
  co_return codes;
}

asio::awaitable<std::vector<ErrorCode>> TransactionMarkers::TryToWrite(
    TransactionMarker marker, std::vector<TopicPartition> partitions,
    std::optional<CoordinatorAppend> completion) const {
  Codes codes(partitions.size(), ErrorCode::kNone);
  const Targets targets = FindTargets(partitions, completion ? &*completion : nullptr, codes);
  const auto of_others = WriteElsewhere(marker, partitions, targets);
  if (!targets.alone.empty()) co_await WriteAlone(marker, targets.alone, codes);
  if (of_others != nullptr) {
    const std::vector<Codes> answers = co_await All(of_others);
    auto answer = answers.begin();
    for (const auto& [leader, indexes] : targets.elsewhere) {
      for (std::size_t i = 0; i < indexes.size(); ++i) codes[indexes[i]] = (*answer)[i];
      ++answer;
    }
  }
  if (!completion) co_return codes;

  const auto is_ok = [](ErrorCode code) { return code == ErrorCode::kNone; };
  const bool others_are_written = std::ranges::all_of(codes, is_ok);
  codes.push_back(ErrorCode::kNotEnoughReplicas);
  if (!others_are_written) {
    for (const Target& target : targets.joined) codes[target.index] = codes.back();
    co_return codes;
  }
  if (!targets.joined.empty()) {
    if (co_await WriteTogether(marker, targets.joined, *completion, codes)) co_return codes;
    co_await WriteAlone(marker, targets.joined, codes);
    if (!std::ranges::all_of(std::span(codes).first(partitions.size()), is_ok)) co_return codes;
  }
  const auto append = Completions<Appended>::Create(1);
  completion->partition->log->Append(std::move(completion->batch), TermsOf(*completion->partition),
                                     append->Slot(0));
  const std::vector<Appended> results = co_await All(append);
  codes.back() = CodeOf(results.front());
  co_return codes;
}

asio::awaitable<std::vector<std::vector<ErrorCode>>> TransactionMarkers::WriteOrders(
    std::vector<MarkerOrder> orders) {
  std::vector<Codes> codes;
  std::vector<Targets> targets;
  std::size_t count = 0;
  for (const MarkerOrder& order : orders) {
    codes.emplace_back(order.partitions.size(), ErrorCode::kNone);
    targets.push_back(FindTargets(order.partitions, nullptr, codes.back()));
    count += targets.back().alone.size();
  }
  const auto appends = Completions<Appended>::Create(count);
  MarkerWait wait(co_await asio::this_coro::executor, parts_.replica_timeout,
                  parts_.lacks_replicas);
  {
    const engine::CommitBurst burst;
    std::size_t slot = 0;
    for (std::size_t i = 0; i < orders.size(); ++i) {
      for (const Target& target : targets[i].alone) {
        Append(orders[i].marker, target, wait.Guard(target.partition, appends->Slot(slot++)));
      }
    }
  }
  const std::vector<Appended> results = co_await All(appends);
  auto result = results.begin();
  for (std::size_t i = 0; i < orders.size(); ++i) {
    for (const Target& target : targets[i].alone) codes[i][target.index] = CodeOf(*result++);
  }
  co_return codes;
}

}  // namespace gneiss::server
