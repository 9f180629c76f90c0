// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/streams/sticky_task_assignor.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <limits>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

namespace gneiss::server {
namespace {

class StickyTaskAssignment {
 public:
  // REQUIRES: there are members.
  StickyTaskAssignment(const TopologyTasks& topology, const StreamsMembers::ById& members) {
    for (const auto& [id, tasks] : topology) {
      for (std::int32_t partition = 0; partition < tasks.count; ++partition) {
        Task& task = tasks_[{id, partition}];
        task.id = {id, partition};
        task.is_stateful = tasks.is_stateful;
        by_partition_.push_back(&task);
      }
    }
    std::ranges::sort(by_partition_, {}, [](const Task* task) {
      return std::tie(task->id.partition, task->id.subtopology);
    });
    AddSlots(members);
    for (std::size_t slot = 0; slot < slots_.size(); ++slot) AddHistory(slot);
  }

  void AssignActive() {
    SetQuota(tasks_.size());
    for (Task* task : by_partition_) KeepWithOwner(*task, TaskRole::kActive);
    for (Task* task : by_partition_) {
      if (task->processes.empty()) GiveToCaughtUp(*task, TaskRole::kActive, 1);
    }
    for (auto& [id, task] : tasks_) GiveToLeastLoaded(task, TaskRole::kActive, 1);
  }

  void AssignStandbys(std::size_t replicas) {
    const std::size_t copies = std::min(replicas + 1, process_count_);
    if (copies == 1) return;
    std::vector<Task*> stateful = by_partition_;
    std::erase_if(stateful, [](const Task* task) { return !task->is_stateful; });
    SetQuota(tasks_.size() + stateful.size() * (copies - 1));
    for (Task* task : stateful) {
      KeepWithOwner(*task, TaskRole::kStandby);
      GiveToCaughtUp(*task, TaskRole::kStandby, copies);
    }
    for (Task* task : stateful) GiveToLeastLoaded(*task, TaskRole::kStandby, copies);
  }

  std::map<std::string, TaskRoles> Take() {
    std::map<std::string, TaskRoles> targets;
    for (Slot& slot : slots_) targets[slot.member->id] = std::move(slot.tasks);
    return targets;
  }

 private:
  struct Slot {
    const StreamsMember* member;
    std::size_t process;
    std::size_t rank;  // among the members of its process
    TaskRoles tasks;
  };
  struct Task {
    TaskId id;
    bool is_stateful = false;
    std::optional<std::size_t> owner;  // the slot that had it as active
    std::multimap<std::int64_t, std::size_t, std::greater<>> replicas;  // slots by their offset
    std::set<std::size_t> processes;                                    // that have it now
  };

  // Ties in load go to the lowest slot, so the slots alternate between the processes.
  void AddSlots(const StreamsMembers::ById& members) {
    std::map<std::string, std::vector<const StreamsMember*>> processes;
    for (const auto& [id, member] : members) {
      processes[member.metadata.process_id].push_back(&member);
    }
    for (const auto& [id, threads] : processes) {
      for (std::size_t rank = 0; rank < threads.size(); ++rank) {
        by_load_.emplace(std::size_t{0}, slots_.size());
        slots_.push_back({threads[rank], process_count_, rank, {}});
      }
      ++process_count_;
    }
    std::ranges::sort(slots_, {},
                      [](const Slot& slot) { return std::pair(slot.rank, slot.process); });
  }

  // A standby that reports no offset counts as caught up.
  void AddHistory(std::size_t slot) {
    const StreamsMember& member = *slots_[slot].member;
    TaskOffsets offsets = member.task_offsets;
    for (const auto& [id, role] : member.target) {
      if (role != TaskRole::kActive) {
        offsets.emplace(id, std::numeric_limits<std::int64_t>::max());
      } else if (const auto task = tasks_.find(id); task != tasks_.end()) {
        task->second.owner = slot;
      }
    }
    for (const auto& [id, offset] : offsets) {
      const auto task = tasks_.find(id);
      if (task != tasks_.end()) task->second.replicas.emplace(offset, slot);
    }
  }

  void SetQuota(std::size_t total) {
    quota_ = total / slots_.size();
    remainder_ = total % slots_.size();
  }

  bool MayTake(std::size_t slot, const Task& task) const {
    return slots_[slot].tasks.size() < (remainder_ > 0 ? quota_ + 1 : quota_) &&
           !task.processes.contains(slots_[slot].process);
  }

  void Give(std::size_t slot, Task& task, TaskRole role) {
    TaskRoles& tasks = slots_[slot].tasks;
    if (tasks.size() == quota_ && remainder_ > 0) --remainder_;
    by_load_.erase({tasks.size(), slot});
    tasks[task.id] = role;
    by_load_.emplace(tasks.size(), slot);
    task.processes.insert(slots_[slot].process);
  }

  void KeepWithOwner(Task& task, TaskRole role) {
    if (task.owner && MayTake(*task.owner, task)) Give(*task.owner, task, role);
  }

  void GiveToCaughtUp(Task& task, TaskRole role, std::size_t copies) {
    for (const auto& [offset, slot] : task.replicas) {
      if (task.processes.size() < copies && MayTake(slot, task)) Give(slot, task, role);
    }
  }

  // REQUIRES: there are at least `copies` processes.
  void GiveToLeastLoaded(Task& task, TaskRole role, std::size_t copies) {
    while (task.processes.size() < copies) {
      auto least = by_load_.begin();
      while (task.processes.contains(slots_[least->second].process)) ++least;
      Give(least->second, task, role);
    }
  }

  std::map<TaskId, Task> tasks_;
  // A member over its quota loses its highest partitions, and keeps some of every subtopology.
  std::vector<Task*> by_partition_;
  std::vector<Slot> slots_;
  std::set<std::pair<std::size_t, std::size_t>> by_load_;  // task count, slot
  std::size_t process_count_ = 0;
  std::size_t quota_ = 0;
  std::size_t remainder_ = 0;  // how many more members may exceed the quota by one
};

}  // namespace

std::map<std::string, TaskRoles> AssignStickyTasks(const TopologyTasks& topology,
                                                   const StreamsMembers::ById& members,
                                                   std::int32_t standby_replicas) {
  if (members.empty()) return {};
  StickyTaskAssignment assignment(topology, members);
  assignment.AssignActive();
  assignment.AssignStandbys(static_cast<std::size_t>(standby_replicas));
  return assignment.Take();
}

}  // namespace gneiss::server
