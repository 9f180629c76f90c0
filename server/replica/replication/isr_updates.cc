// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/isr_updates.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include <glog/logging.h>

#include "server/base/error_mapping.h"

namespace gneiss::server {
namespace {

// For how long one call looks for a controller. Proposals may change meanwhile, so it is begun
// anew.
constexpr std::chrono::seconds kCallMax{10};
constexpr std::chrono::milliseconds kPauseAfterFailure{100};
// The epochs of the followers part where ours begins, so nothing is left to recover for a leader
// that was elected uncleanly (KIP-704).
constexpr std::int8_t kRecovered = 0;

IsrAnswer AnswerOf(const protocol::AlterPartitionResponse::PartitionData& data) {
  IsrAnswer answer{.error = protocol::ErrorCodeFromWire(data.error_code),
                   .leader_epoch = LeaderEpoch(data.leader_epoch),
                   .partition_epoch = data.partition_epoch,
                   .isr = {}};
  for (const std::int32_t id : data.isr) answer.isr.emplace_back(id);
  return answer;
}

}  // namespace

IsrUpdates::IsrUpdates(ActiveController& quorum, PeerOptions peer, Self self)
    : self_(std::move(self)), channel_(quorum, std::move(peer)) {
  worker_.Start([this] { Run(); });
}

IsrUpdates::~IsrUpdates() { Stop(); }

void IsrUpdates::Add(std::shared_ptr<ReplicaSet> set) {
  const MutexLock lock(mutex_);
  waiting_.push_back(std::move(set));
  worker_.Wake();
}

void IsrUpdates::Stop() {
  channel_.Stop();
  worker_.RequestStop();
}

IsrUpdates::Figures IsrUpdates::figures() const {
  return {expands_.load(std::memory_order_relaxed), shrinks_.load(std::memory_order_relaxed),
          refused_.load(std::memory_order_relaxed)};
}

void IsrUpdates::Run() {
  while (true) {
    const std::vector<std::shared_ptr<ReplicaSet>> sets = Take();
    if (sets.empty()) return;
    std::vector<Asked> asked;
    for (const std::shared_ptr<ReplicaSet>& set : sets) {
      if (auto proposal = set->proposal()) asked.push_back({set, std::move(*proposal)});
    }
    if (!asked.empty() && !Ask(asked)) worker_.Sleep(kPauseAfterFailure);
  }
}

std::vector<std::shared_ptr<ReplicaSet>> IsrUpdates::Take() {
  std::vector<std::shared_ptr<ReplicaSet>> sets;
  while (sets.empty() && worker_.Wait()) {
    const MutexLock lock(mutex_);
    sets.swap(waiting_);
  }
  std::ranges::sort(sets);  // one may have had two proposals, one after the other
  const auto again = std::ranges::unique(sets);
  sets.erase(again.begin(), again.end());
  return sets;
}

IsrUpdates::Request IsrUpdates::MakeRequest(const std::vector<Asked>& asked) const {
  Request request;
  request.broker_id = self_.id.value();
  request.broker_epoch = self_.broker_epoch();
  std::map<Uuid, std::size_t> topics;  // where each is in the request
  for (const auto& [set, proposal] : asked) {
    const auto [topic, is_new] = topics.emplace(set->topic_id(), request.topics.size());
    if (is_new) request.topics.push_back({set->topic_id(), {}});
    auto& partition = request.topics[topic->second].partitions.emplace_back();
    partition.partition_index = set->tp().partition.value();
    partition.leader_epoch = proposal.leader_epoch.value();
    partition.partition_epoch = proposal.partition_epoch;
    partition.leader_recovery_state = kRecovered;
    for (const IsrProposal::Member& member : proposal.isr) {
      const std::int64_t epoch = member.id == self_.id ? request.broker_epoch : member.broker_epoch;
      partition.new_isr_with_epochs.push_back({member.id.value(), epoch});
    }
  }
  return request;
}

bool IsrUpdates::Ask(const std::vector<Asked>& asked) {
  const Result<Response> response = channel_.Call<Response>(MakeRequest(asked), kCallMax);
  if (!response) {
    if (response.error().code == Errc::kShuttingDown) return true;
    LOG_EVERY_T(WARNING, 10) << "ISR update failed partitions=" << asked.size()
                             << " error=" << response.error().detail;
  } else if (response->error_code != 0) {
    LOG_EVERY_T(WARNING, 10) << "ISR update failed partitions=" << asked.size() << " error="
                             << ToString(protocol::ErrorCodeFromWire(response->error_code));
  } else {
    TakeAnswers(asked, *response);
  }
  bool done = true;
  for (const Asked& one : asked) {
    if (one.set->proposal() != one.proposal) continue;
    Add(one.set);
    done = false;
  }
  return done;
}

void IsrUpdates::TakeAnswers(const std::vector<Asked>& asked, const Response& response) {
  std::map<std::pair<Uuid, std::int32_t>, IsrAnswer> answers;
  for (const Response::TopicData& topic : response.topics) {
    for (const Response::PartitionData& partition : topic.partitions) {
      answers[{topic.topic_id, partition.partition_index}] = AnswerOf(partition);
    }
  }
  const TimePoint now = Clock::System().Now();
  for (const auto& [set, proposal] : asked) {
    const auto answer = answers.find({set->topic_id(), set->tp().partition.value()});
    if (answer == answers.end()) continue;
    const int growth = set->OnAlterPartitionResponse(proposal, answer->second, now);
    Count(answer->second, growth);
    VLOG(1) << "ISR update partition=" << set->tp() << " growth=" << growth
            << " error=" << ToString(answer->second.error);
  }
}

void IsrUpdates::Count(const IsrAnswer& answer, int growth) {
  if (answer.error != ErrorCode::kNone) refused_.fetch_add(1, std::memory_order_relaxed);
  if (growth > 0) expands_.fetch_add(1, std::memory_order_relaxed);
  if (growth < 0) shrinks_.fetch_add(1, std::memory_order_relaxed);
}

}  // namespace gneiss::server
