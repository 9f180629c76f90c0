// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace gneiss::server {

struct TaskId {
  std::string subtopology;
  std::int32_t partition = 0;

  auto operator<=>(const TaskId&) const = default;
};

// Warm-up tasks are never assigned here, but the records of another coordinator may have them.
enum class TaskRole { kActive, kStandby, kWarmup };

// The tasks of one member.
using TaskRoles = std::map<TaskId, TaskRole>;
using TaskOffsets = std::map<TaskId, std::int64_t>;

inline bool HasTask(const TaskRoles& tasks, const TaskId& task, TaskRole role) {
  const auto found = tasks.find(task);
  return found != tasks.end() && found->second == role;
}

// Every message and record has its own TaskIds type with the same fields.
template <class TaskIds>
std::vector<TaskIds> ToTaskIds(const TaskRoles& tasks, TaskRole wanted) {
  std::vector<TaskIds> list;
  for (const auto& [task, role] : tasks) {
    if (role != wanted) continue;
    if (list.empty() || list.back().subtopology_id != task.subtopology) {
      list.emplace_back().subtopology_id = task.subtopology;
    }
    list.back().partitions.push_back(task.partition);
  }
  return list;
}

template <class TaskIds, class Message>
void SetTaskLists(const TaskRoles& tasks, Message& message) {
  message.active_tasks = ToTaskIds<TaskIds>(tasks, TaskRole::kActive);
  message.standby_tasks = ToTaskIds<TaskIds>(tasks, TaskRole::kStandby);
  message.warmup_tasks = ToTaskIds<TaskIds>(tasks, TaskRole::kWarmup);
}

// A task that is in several lists gets the role of the first.
template <class List>
TaskRoles FromTaskLists(const List& active, const List& standby, const List& warmup) {
  TaskRoles tasks;
  const auto add = [&tasks](const List& list, TaskRole role) {
    for (const auto& ids : list) {
      for (const std::int32_t partition : ids.partitions) {
        tasks.emplace(TaskId{ids.subtopology_id, partition}, role);
      }
    }
  };
  add(active, TaskRole::kActive);
  add(standby, TaskRole::kStandby);
  add(warmup, TaskRole::kWarmup);
  return tasks;
}

}  // namespace gneiss::server
