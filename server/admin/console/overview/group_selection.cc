// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/overview/group_selection.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "server/admin/console/overview/group_progress.h"
#include "server/admin/console/overview/group_reader.h"
#include "server/admin/console/paging.h"

namespace gneiss::server::console {
namespace {

constexpr std::size_t kExaminedPartitionsMax = 100'000;
constexpr std::chrono::seconds kExamineTimeMax{5};

// Describes as many as the limits allow, with only their partitions in `topic` if that is given.
void ExamineGroups(ClusterReader& reader, std::vector<GroupView>& groups, std::string_view topic) {
  const Clock& clock = reader.request().broker.clock();
  const TimePoint deadline = clock.Now() + kExamineTimeMax;
  std::size_t partitions = 0;
  for (GroupView& group : groups) {
    if (partitions >= kExaminedPartitionsMax || clock.Now() >= deadline) return;
    if (auto described = DescribeListedGroup(reader, group)) group = std::move(*described);
    if (!topic.empty())
      std::erase_if(group.partitions, [&](const auto& one) { return one.first.topic != topic; });
    partitions += group.partitions.size();
  }
}

// Unlike MeasureProgress, this reads no records.
void MeasureLags(ClusterReader& reader, std::vector<GroupView>& groups) {
  PartitionSet partitions;
  for (const GroupView& group : groups) {
    for (const auto& [tp, progress] : group.partitions) partitions.insert(tp);
  }
  const auto bounds = reader.Bounds(partitions);
  for (GroupView& group : groups) {
    for (auto& [tp, progress] : group.partitions) {
      const auto log = ValueAt(bounds, tp);
      if (log) CompareWithLog(group, *log, progress);
    }
  }
}

}  // namespace

Result<std::size_t> SelectGroups(ClusterReader& reader, std::vector<GroupView>& groups) {
  const HttpParameters& query = reader.request().http.target.query;
  GNEISS_ASSIGN_OR_RETURN(const Sorting sorting, Sorting::Parse(query, {"lag"}));
  const std::string topic(QueryText(query, "topic"));
  if (!topic.empty()) {
    GNEISS_RETURN_IF_ERROR(reader.FindTopic(topic));
  } else if (sorting.figure.empty()) {
    if (sorting.is_descending) std::ranges::reverse(groups);
    return 0;
  }
  std::vector<GroupView> examined = groups;
  ExamineGroups(reader, examined, topic);
  if (!sorting.figure.empty()) MeasureLags(reader, examined);
  std::vector<std::optional<std::int64_t>> lags;
  lags.reserve(examined.size());
  for (const GroupView& group : examined) lags.push_back(LagInTopic(group, topic));
  std::vector<GroupView> selected;
  for (const std::size_t i : sorting.Order(lags)) {
    if (topic.empty() || !examined[i].partitions.empty()) selected.push_back(std::move(groups[i]));
  }
  groups = std::move(selected);
  return static_cast<std::size_t>(std::ranges::count(examined, false, &GroupView::is_described));
}

std::optional<std::int64_t> LagInTopic(const GroupView& group, std::string_view topic) {
  std::optional<std::int64_t> sum;
  for (const auto& [tp, progress] : group.partitions) {
    if (progress.lag && (topic.empty() || tp.topic == topic)) sum = sum.value_or(0) + *progress.lag;
  }
  return sum;
}

}  // namespace gneiss::server::console
