// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <ranges>
#include <utility>

#include "server/admin/console/overview/group_diagnosis.h"
#include "server/admin/console/overview/group_history.h"
#include "server/admin/console/overview/group_progress.h"
#include "server/admin/console/overview/group_reader.h"
#include "server/admin/console/overview/group_selection.h"
#include "server/admin/console/overview/listing.h"
#include "server/admin/console/overview/resources.h"

namespace gneiss::server::console {
namespace {

// A listing describes no further group once it has this many partitions.
constexpr std::size_t kListedPartitionsMax = 50'000;
constexpr std::size_t kProblemPartitionsMax = 10;

void AddLag(const PartitionProgress& progress, std::optional<std::int64_t>& sum) {
  if (progress.lag) sum = sum.value_or(0) + *progress.lag;
}

boost::json::array ProblemsJson(const std::vector<GroupProblem>& problems) {
  boost::json::array rows;
  for (const GroupProblem& problem : problems) {
    boost::json::array partitions;
    for (const TopicPartition& tp : problem.partitions | std::views::take(kProblemPartitionsMax)) {
      partitions.emplace_back(PartitionJson(tp));
    }
    rows.push_back({{"reason", problem.reason},
                    {"message", problem.message},
                    {"advice", problem.advice},
                    {"partition_count", problem.partitions.size()},
                    {"partitions", std::move(partitions)}});
  }
  return rows;
}

boost::json::object GroupSummary(const GroupView& group, const std::vector<GroupProblem>& problems,
                                 std::optional<double> stalled_after, bool hides_topics) {
  const std::string_view health = GroupHealth(group, problems, stalled_after);
  std::set<std::string_view> topics;
  std::optional<std::int64_t> lag;
  std::optional<double> lag_seconds;
  bool has_unknown_age = false;
  for (const auto& [tp, progress] : group.partitions) {
    topics.insert(tp.topic);
    AddLag(progress, lag);
    lag_seconds = std::max(lag_seconds, progress.lag_seconds);
    has_unknown_age = has_unknown_age || (progress.lag && !progress.lag_seconds);
  }
  if (has_unknown_age && lag_seconds == 0) lag_seconds.reset();
  const auto is_offline = [](const auto& entry) { return !entry.second.log; };
  if (std::ranges::any_of(group.partitions, is_offline)) lag.reset();
  return {{"name", group.name},
          {"type", group.type},
          {"state", group.state},
          {"health", hides_topics && health == "caught_up" ? "no_visible_lag" : health},
          {"coordinator", group.coordinator.value()},
          {"member_count", group.is_described ? group.members.size() : boost::json::value()},
          {"topics", boost::json::array(topics.begin(), topics.end())},
          {"partition_count", group.partitions.size()},
          {"lag", OrNull(lag)},
          {"lag_seconds", OrNull(lag_seconds)},
          {"problems", ProblemsJson(problems)}};
}

boost::json::array MembersJson(const GroupView& group) {
  boost::json::array rows;
  for (const MemberView& member : group.members) {
    std::optional<std::int64_t> lag;
    std::map<std::string_view, boost::json::array> by_topic;
    for (const TopicPartition& tp : member.assignment) {
      AddLag(group.partitions.at(tp), lag);
      by_topic[tp.topic].emplace_back(tp.partition.value());
    }
    boost::json::array assignment;
    for (auto& [topic, partitions] : by_topic) {
      assignment.push_back({{"topic", topic}, {"partitions", std::move(partitions)}});
    }
    rows.push_back({{"id", member.id},
                    {"instance_id", OrNull(member.instance_id)},
                    {"client_id", member.client_id},
                    {"host", member.host},
                    {"subscription",
                     boost::json::array(member.subscription.begin(), member.subscription.end())},
                    {"subscription_pattern", member.subscription_pattern.empty()
                                                 ? boost::json::value()
                                                 : boost::json::value(member.subscription_pattern)},
                    {"lag", OrNull(lag)},
                    {"assignment", std::move(assignment)}});
  }
  return rows;
}

boost::json::array EventsJson(const GroupView& group) {
  boost::json::array rows;
  for (const EventView& event : std::views::reverse(group.events)) {
    rows.push_back({{"kind", EventKindName(event.kind)},
                    {"age_seconds", event.age_seconds},
                    {"message", EventText(group, event) + "."}});
  }
  return rows;
}

boost::json::array ProgressJson(const GroupView& group, const std::vector<GroupProblem>& problems,
                                const Paging& paging) {
  std::vector<std::pair<std::int64_t, TopicPartition>> by_lag;
  for (const auto& [tp, progress] : group.partitions) {
    by_lag.emplace_back(-progress.lag.value_or(0), tp);
  }
  std::ranges::sort(by_lag);
  boost::json::array rows;
  for (const auto& [order, tp] : paging.PageOf(by_lag)) {
    const PartitionProgress& progress = group.partitions.at(tp);
    boost::json::object& row = rows.emplace_back(PartitionJson(tp)).get_object();
    boost::json::array& members = row["members"].emplace_array();
    for (const std::size_t index : progress.members) members.emplace_back(group.members[index].id);
    row["committed_offset"] = OrNull(progress.committed);
    AddBounds(progress.log, row);
    row["lag"] = OrNull(progress.lag);
    row["lag_seconds"] = OrNull(progress.lag_seconds);
    row["problem"] = nullptr;
    for (const GroupProblem& problem : problems) {
      if (std::ranges::binary_search(problem.partitions, tp)) row["problem"] = problem.reason;
    }
  }
  return rows;
}

void DescribePage(ClusterReader& reader, std::span<GroupView> page) {
  std::size_t partitions = 0;
  for (GroupView& group : page) {
    if (partitions >= kListedPartitionsMax) return;
    if (Result<GroupView> described = DescribeListedGroup(reader, group)) {
      group = std::move(*described);
    } else {
      group.error = described.error().detail;
    }
    partitions += group.partitions.size();
  }
}

}  // namespace

JsonResult GetGroups(ClusterReader& reader, StallTracker& stalls) {
  const HttpParameters& query = reader.request().http.target.query;
  GNEISS_ASSIGN_OR_RETURN(const Paging paging, Paging::Parse(query));
  GNEISS_ASSIGN_OR_RETURN(const auto stalled_after, QueryInteger(query, "stalled_after"));
  GroupListing listing = ListClusterGroups(reader);
  std::erase_if(listing.groups, [&](const GroupView& one) { return !paging.Matches(one.name); });
  GNEISS_ASSIGN_OR_RETURN(const std::size_t unexamined, SelectGroups(reader, listing.groups));
  const std::span<GroupView> page = paging.PageOf(listing.groups);
  DescribePage(reader, page);
  MeasureProgress(reader, stalls, page);
  const bool hides_topics = reader.HidesTopics();
  boost::json::array rows;
  for (const GroupView& group : page) {
    rows.emplace_back(
        GroupSummary(group, DiagnoseGroup(group, stalled_after), stalled_after, hides_topics));
    if (query.contains("topic"))
      rows.back().get_object()["topic_lag"] = OrNull(LagInTopic(group, query.at("topic")));
  }
  return boost::json::object{{"total", listing.groups.size()},
                             {"unexamined", unexamined},
                             {"hides_topics", hides_topics},
                             {"may_hide_groups", listing.may_hide_groups},
                             {"unreachable_brokers", BrokerIdsJson(listing.unreachable)},
                             {"groups", std::move(rows)}};
}

JsonResult GetGroup(ClusterReader& reader, StallTracker& stalls) {
  const HttpRequest& http = reader.request().http;
  GNEISS_ASSIGN_OR_RETURN(const Paging paging, Paging::Parse(http.target.query));
  GNEISS_ASSIGN_OR_RETURN(const auto stalled_after,
                          QueryInteger(http.target.query, "stalled_after"));
  GNEISS_ASSIGN_OR_RETURN(GroupView group,
                          DescribeNamedGroup(reader, http.path_parameters.at("group")));
  MeasureProgress(reader, stalls, std::span(&group, 1));
  const std::vector<GroupProblem> problems = DiagnoseGroup(group, stalled_after);
  const bool hides_topics = reader.HidesTopics();
  boost::json::object out = GroupSummary(group, problems, stalled_after, hides_topics);
  out["hides_topics"] = hides_topics;
  out["memberless_commit_seconds"] =
      OrNull(group.is_self_assigned ? group.advance_age_seconds : std::nullopt);
  out["assignor"] = group.assignor;
  out["members"] = MembersJson(group);
  out["events"] = EventsJson(group);
  out["partitions"] = ProgressJson(group, problems, paging);
  return out;
}

}  // namespace gneiss::server::console
