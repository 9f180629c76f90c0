// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/group_member.h"

#include "server/net/client/calls/offset_commit.h"
#include "server/net/client/calls/offset_fetch.h"
#include "server/net/client/retry.h"

namespace gneiss::tools::consumer {

void GroupMember::Run() {
  constexpr milliseconds kStepInterval{25};
  try {
    while (state.workers.Sleep(Step() ? kStepInterval : state.retry_backoff)) {
    }
  } catch (const Failure& failure) {
    // What the application is printing now still has to be committed.
    const MutexLock lock(state.mutex);
    if (!state.failure) state.failure = failure;
    state.wake_application.NotifyAll();
    while (!state.is_closing()) state.wake_workers.Wait(state.mutex);
  }
  Close();
}

Status GroupMember::Step() {
  if (state.Metadata()->request == 0) return {};
  if (IsPollIntervalExceeded()) {
    if (epoch < 0) return {};
    state.Warn("Leaving the group until the output is read: max.poll.interval.ms has expired");
    (void)Commit();
    (void)Leave();  // otherwise the session expires
    LosePartitions();
    return {};
  }
  GNEISS_RETURN_IF_ERROR(Maintain());
  if (steady_clock::now() >= next_commit_) {
    GNEISS_RETURN_IF_ERROR(Commit());
    next_commit_ = steady_clock::now() + state.config.Millis("auto.commit.interval.ms");
  }
  return FetchCommittedOffsets();
}

void GroupMember::Close() {
  try {
    // Consumer::Close warns of offsets that are left uncommitted.
    (void)client::Retry({state.request_timeout, state.config.RetryBackoff()}, [this] {
      const Status committed = Commit();
      const MutexLock lock(state.mutex);
      return state.HasUncommittedOffsets() ? committed : Status();
    });
    (void)Leave();  // otherwise the session expires
  } catch (const Failure& failure) {
    state.Warn("Failed to leave the group: " + failure.message());
  }
  SetInGroup(false);
}

void GroupMember::SetInGroup(bool in_group) {
  const MutexLock lock(state.mutex);
  state.in_group = in_group;
  state.wake_application.NotifyAll();
}

bool GroupMember::IsPollIntervalExceeded() {
  const MutexLock lock(state.mutex);
  return state.processing_since && steady_clock::now() - *state.processing_since >
                                       state.config.Millis("max.poll.interval.ms");
}

Status GroupMember::RevokeAllBut(const PartitionSet& kept) {
  {
    const MutexLock lock(state.mutex);
    bool revoking = false;
    bool in_use = false;
    for (auto& [partition, assigned] : state.partitions) {
      assigned.revoking = assigned.revoking || !kept.contains(partition);
      revoking = revoking || assigned.revoking;
      in_use = in_use || (assigned.revoking && assigned.processing);
    }
    if (!revoking) return {};
    if (in_use) return Fail(Errc::kTimedOut, "Records are being processed");
  }
  if (!rebalance_start_) rebalance_start_ = steady_clock::now();
  GNEISS_RETURN_IF_ERROR(Commit());
  const MutexLock lock(state.mutex);
  std::erase_if(state.partitions, [](const auto& entry) { return entry.second.revoking; });
  return {};
}

void GroupMember::CompleteRebalance(const PartitionSet& assignment) {
  const MutexLock lock(state.mutex);
  state.Assign(assignment);
  ++state.metrics.rebalances;
  if (!rebalance_start_ || assignment.empty()) return;
  state.metrics.rebalance_time +=
      std::chrono::floor<milliseconds>(steady_clock::now() - *rebalance_start_);
  rebalance_start_.reset();
}

void GroupMember::LosePartitions() {
  epoch = -1;
  const MutexLock lock(state.mutex);
  state.Assign({});
}

Status GroupMember::FetchCommittedOffsets() {
  client::OffsetFetch call{.group = *state.group_id, .require_stable = true};
  auto& wanted = call.partitions.emplace();
  {
    const MutexLock lock(state.mutex);
    for (const auto& [partition, assigned] : state.partitions) {
      if (!assigned.initialized) wanted.push_back({partition});
    }
  }
  if (wanted.empty()) return {};
  GNEISS_ASSIGN_OR_RETURN(const auto response, coordinator.Call(call));
  GNEISS_RETURN_IF_ERROR(coordinator.CheckError(response.error_code));
  const MutexLock lock(state.mutex);
  state.wake_workers.NotifyAll();
  for (const auto& fetched : response.partitions) {
    GNEISS_RETURN_IF_ERROR(coordinator.CheckError(fetched.error_code));
    const auto found = state.partitions.find(fetched.tp);
    if (found == state.partitions.end()) continue;
    AssignedPartition& assigned = found->second;
    if (std::exchange(assigned.initialized, true) || fetched.offset.value() < 0) continue;
    assigned.committed = Position{fetched.offset.value(), fetched.leader_epoch.value()};
    assigned.fetch.position = assigned.consumed = assigned.committed;
  }
  return {};
}

Status GroupMember::Commit() {
  if (!state.auto_commit) return {};
  client::OffsetCommit call{*state.group_id, {}, member_id, epoch, instance_id};
  std::map<TopicPartition, Position> sent;
  {
    const MutexLock lock(state.mutex);
    for (const auto& [partition, assigned] : state.partitions) {
      if (!assigned.consumed) continue;
      const Position& position = sent[partition] = *assigned.consumed;
      call.partitions.push_back(
          {partition, Offset(position.offset), LeaderEpoch(position.leader_epoch)});
    }
  }
  if (sent.empty()) return {};
  GNEISS_ASSIGN_OR_RETURN(const auto reply, coordinator.Call(call));
  auto asked = call.partitions.begin();
  for (const auto& result : reply) {
    const TopicPartition& partition = (asked++)->tp;
    GNEISS_RETURN_IF_ERROR(CheckCommit(partition, result.error_code));
    if (result.error_code != 0) sent.erase(partition);
  }
  const MutexLock lock(state.mutex);
  ++state.metrics.commits;
  for (const auto& [partition, position] : sent)
    state.partitions.at(partition).committed = position;
  return {};
}

// A rejected auto-commit is not fatal. The next heartbeat tells whether the member was fenced.
Status GroupMember::CheckCommit(const TopicPartition& partition, std::int16_t error_code) {
  try {
    return coordinator.CheckError(error_code);
  } catch (const Failure& failure) {
    state.Warn("Offset commit failed on partition " + partition.ToString() + ": " +
               failure.message());
    next_heartbeat = {};
    return {};
  }
}

}  // namespace gneiss::tools::consumer
