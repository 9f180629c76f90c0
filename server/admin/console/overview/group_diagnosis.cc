// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/overview/group_diagnosis.h"

#include <algorithm>
#include <utility>

#include "protocol/base/text.h"
#include "protocol/base/utf8.h"
#include "server/admin/console/overview/group_history.h"
#include "server/base/text.h"
#include "server/coordinator/group/offsets/upstream_group.h"

namespace gneiss::server::console {
namespace {

// Multiples of the default commit intervals, which are 5 and 30 seconds.
constexpr double kStalledAfterSeconds = 15;
constexpr double kStreamsStalledAfterSeconds = 60;
constexpr std::size_t kProblemsMax = 20;

double StallThreshold(const GroupView& group, std::optional<double> stalled_after) {
  return stalled_after.value_or(group.type == "streams" ? kStreamsStalledAfterSeconds
                                                        : kStalledAfterSeconds);
}

bool IsRebalancing(const GroupView& group) {
  return group.state.ends_with("Rebalance") || group.state == "Assigning" ||
         group.state == "Reconciling";
}

GroupProblem RebalanceProblem(const GroupView& group) {
  std::string message = "The group is rebalancing";
  const auto late = std::ranges::find_if(group.members, &MemberView::is_reconciling);
  if (late != group.members.end()) {
    message += " and is waiting for member " + MemberText(*late);
  } else if (group.state == "PreparingRebalance") {
    message += " and is waiting for all members to join";
  } else if (group.state == "CompletingRebalance") {
    message += " and is waiting for the group leader's assignment";
  }
  return {"rebalancing", message + ".",
          "This normally takes seconds. A member that was killed delays it until its session times "
          "out, and one that does not call poll() for up to max.poll.interval.ms."};
}

std::optional<GroupProblem> DiagnoseMembership(const GroupView& group) {
  if (!group.error.empty()) {
    return GroupProblem{
        "unavailable", "The group could not be described (" + group.error + ").",
        "Check the coordinator, and your permission to describe the group's topics."};
  }
  if (IsRebalancing(group)) return RebalanceProblem(group);
  if (group.state == "NotReady") {
    return GroupProblem{
        "not_ready", "The topics of the group's topology are not ready.",
        "Check that the source topics exist, that joined topics have the same number of "
        "partitions, and that the application may create its internal topics."};
  }
  const auto is_idle = [](const MemberView& member) { return member.assignment.empty(); };
  if (group.has_full_assignment && !group.members.empty() &&
      std::ranges::all_of(group.members, is_idle)) {
    return GroupProblem{
        "no_assignment", "The group has members, but no partition is assigned.",
        "Check that the subscribed topics exist and that the members may describe them."};
  }
  return std::nullopt;
}

GroupProblem TransactionProblem(const std::optional<BlockingTransaction>& transaction) {
  const std::string effect =
      " Consumers with isolation.level=read_committed cannot read past its first record.";
  if (transaction && !transaction->transactional_id.empty()) {
    return {"open_transaction",
            "The transaction of " + MendedUtf8(transaction->transactional_id, 200) +
                " has been open for " + DurationText(transaction->open_seconds) +
                " and times out after " + DurationText(transaction->timeout_ms / 1000.0) + "." +
                effect,
            "Let the producer commit or abort. Starting a producer with the same transactional.id "
            "aborts it at once."};
  }
  const std::string owner =
      transaction ? " of producer " + std::to_string(transaction->producer_id) : "";
  return {"open_transaction", "A transaction" + owner + " is open." + effect,
          "If it outlasts its timeout, use find-hanging and abort of kafka-transactions.sh."};
}

GroupProblem StallProblem(const GroupView& group, const PartitionProgress& progress) {
  const std::string time = "at least " + DurationText(progress.stalled_seconds);
  if (group.type == "share") {
    return {"not_committing",
            "The start offset has not advanced for " + time + ", although records are waiting.",
            "Check that the members call poll() and acknowledge their records."};
  }
  const std::string member = "Member " + MemberText(group.members[progress.members.front()]);
  if (!progress.committed) {
    return {"no_offset",
            member + " has partitions with records, but has committed no offset for them.",
            "With auto.offset.reset=latest, the default, a new group skips existing records. "
            "Otherwise the member is blocked on its first records, may not read them, or does not "
            "commit."};
  }
  return {
      "not_committing",
      member + " has not committed a new offset for " + time + ", although records are waiting.",
      "It may be blocked, paused, or failing on the record at the committed offset. Check that "
      "record and the member's log."};
}

std::optional<GroupProblem> DiagnoseUnassigned(const GroupView& group,
                                               const PartitionProgress& progress) {
  if (group.name == kUpstreamGroup) return std::nullopt;  // it never has members
  if (group.members.empty()) {
    if (!progress.committed && group.type == "share") return std::nullopt;
    return GroupProblem{"no_members",
                        "Records are waiting, but the group has no members." +
                            LastDepartureText(group) +
                            (progress.committed ? "" : " Nothing was committed."),
                        "Start a consumer with this group.id. A running one leaves the group if it "
                        "exceeds max.poll.interval.ms; one that uses assign() is never a member."};
  }
  if (!progress.committed || group.state != "Stable" || !group.has_full_assignment)
    return std::nullopt;
  return GroupProblem{"unassigned",
                      "Records are waiting in partitions that no member is assigned to.",
                      "Subscribe to the topic again, or delete the group's offsets for it."};
}

// The lag must have grown by more than is produced in a commit interval.
std::optional<GroupProblem> DiagnoseTrend(const PartitionProgress& progress, double stalled_after) {
  if (progress.lag_seconds.value_or(stalled_after) < stalled_after / 2) return std::nullopt;
  const LagTrend& trend = progress.trend;
  constexpr std::int64_t kGrowthMin = 10;
  const std::int64_t growth = trend.produced - trend.consumed;
  if (growth < kGrowthMin ||
      trend.seconds * static_cast<double>(growth) / static_cast<double>(trend.produced) <
          stalled_after / 2)
    return std::nullopt;
  return GroupProblem{
      "falling_behind",
      "The group is falling behind: in " + DurationText(trend.seconds) + " a partition got " +
          std::to_string(trend.produced) + " records, and the group committed " +
          std::to_string(trend.consumed) + ".",
      "Make the processing faster, or add members and, if each has only one, partitions."};
}

std::string TopicListText(const std::set<std::string>& topics) {
  return MendedUtf8(Join(topics, ", "), 1000);
}

// Of an empty group the last member counts: a client may exit on the error.
std::optional<GroupProblem> DiagnoseDenial(const GroupView& group) {
  std::set<std::string> topics;
  std::string name;
  for (const auto& [id, client] : group.clients) {
    const auto member = std::ranges::find(group.members, id, &MemberView::id);
    const bool is_member = member != group.members.end();
    if (!is_member && (!group.members.empty() || id != LastMemberId(group))) continue;
    for (const std::string& topic : client.denied_topics) {
      if (is_member && std::ranges::count(member->subscription, topic) == 0 &&
          std::ranges::count(member->assignment, topic, &TopicPartition::topic) == 0)
        continue;
      topics.insert(topic);
      name = client.name;
    }
  }
  if (topics.empty()) return std::nullopt;
  GroupProblem problem{
      "fetch_denied",
      "The fetches of member " + name + " are denied: it has no READ permission on " +
          TopicListText(topics) + ".",
      "Add an ACL for its principal, which the broker's log names in \"authorization denied\"."};
  for (const auto& [tp, progress] : group.partitions) {
    if (topics.contains(tp.topic)) problem.partitions.push_back(tp);
  }
  return problem;
}

std::optional<GroupProblem> DiagnosePartition(const GroupView& group,
                                              const PartitionProgress& progress,
                                              double stalled_after) {
  if (!progress.log) {
    return GroupProblem{"offline", "Partitions have no leader, or their leader does not respond.",
                        "Check the brokers that hold their replicas."};
  }
  const LogBounds& log = *progress.log;
  const std::int64_t offset = progress.committed.value_or(log.log_start);
  // A share partition follows the log start offset by itself.
  if (offset > log.high_watermark || (offset < log.log_start && progress.next_record &&
                                      group.type != "share" && !group.members.empty())) {
    return GroupProblem{"offset_out_of_range", "Committed offsets are outside the log.",
                        "Records were deleted or truncated. Consumers apply auto.offset.reset, and "
                        "fail if that is none. Reset the offsets to choose a position."};
  }
  if (!progress.next_record) return std::nullopt;
  // A single offset that was not read may be a transaction marker.
  if (progress.lag == 1 && !progress.lag_seconds && !progress.IsAtOpenTransaction()) {
    return std::nullopt;
  }
  if (progress.members.empty() && !group.is_self_assigned)
    return DiagnoseUnassigned(group, progress);
  if (progress.IsAtOpenTransaction()) {
    const double open = progress.transaction ? progress.transaction->open_seconds : 0;
    const bool is_timed = progress.transaction && !progress.transaction->transactional_id.empty();
    if ((is_timed ? open : progress.stalled_seconds) >= stalled_after) {
      return TransactionProblem(progress.transaction);
    }
    if (progress.committed) return std::nullopt;
  }
  if (progress.stalled_seconds < stalled_after) return DiagnoseTrend(progress, stalled_after);
  return progress.members.empty() ? DiagnoseUnassigned(group, progress)
                                  : StallProblem(group, progress);
}

// Partitions are reported together if they have the same reason and the same producer or member.
std::int64_t CauseOf(const GroupProblem& problem, const PartitionProgress& progress) {
  if (problem.reason == "open_transaction" && progress.transaction) {
    return progress.transaction->producer_id;
  }
  const bool is_members = problem.reason == "not_committing" || problem.reason == "no_offset";
  return is_members ? static_cast<std::int64_t>(progress.members.front()) : -1;
}

}  // namespace

std::string DurationText(double seconds) {
  const auto whole = static_cast<std::int64_t>(seconds);
  if (whole < 120) return std::to_string(whole) + " s";
  if (whole < 7200) return std::to_string(whole / 60) + " min";
  return std::to_string(whole / 3600) + " h";
}

std::string MemberText(const MemberView& member) {
  const std::string& name = member.client_id.empty() ? member.id : member.client_id;
  return MendedUtf8(name, 200) + " on " + member.host.substr(member.host.starts_with('/') ? 1 : 0);
}

std::vector<GroupProblem> DiagnoseGroup(const GroupView& group,
                                        std::optional<double> stalled_after) {
  const double threshold = StallThreshold(group, stalled_after);
  std::vector<GroupProblem> problems;
  const std::optional<GroupProblem> denial = DiagnoseDenial(group);
  const std::optional<GroupProblem> churn = DiagnoseHistory(group);
  for (const auto& problem : {denial, churn, DiagnoseMembership(group)}) {
    if (problem) problems.push_back(*problem);
  }
  if (!group.missing_topics.empty()) {
    problems.push_back({"missing_topic",
                        "Members subscribe to topics that do not exist: " +
                            TopicListText(group.missing_topics) + ".",
                        "Correct the name, or create the topic."});
  }
  std::map<std::pair<std::string_view, std::int64_t>, std::size_t> indexes;
  for (const auto& [tp, progress] : group.partitions) {
    std::optional<GroupProblem> problem = DiagnosePartition(group, progress, threshold);
    if (!problem || (denial && std::ranges::binary_search(denial->partitions, tp))) continue;
    const auto [index, is_new] =
        indexes.try_emplace({problem->reason, CauseOf(*problem, progress)}, problems.size());
    if (index->second == kProblemsMax) continue;
    if (is_new) problems.push_back(std::move(*problem));
    problems[index->second].partitions.push_back(tp);
  }
  // These come and go with each round.
  if (churn && churn->reason == "repeated_rebalances") {
    constexpr std::string_view kSymptoms[] = {"rebalancing", "no_assignment", "no_members",
                                              "no_offset", "not_committing"};
    std::erase_if(problems,
                  [&](const GroupProblem& one) { return IsAmong(kSymptoms, one.reason); });
  }
  return problems;
}

std::string_view GroupHealth(const GroupView& group, const std::vector<GroupProblem>& problems,
                             std::optional<double> stalled_after) {
  if (!problems.empty()) return "problem";
  if (!group.is_described || group.partitions.empty()) return "unknown";
  const double threshold = StallThreshold(group, stalled_after);
  std::string_view health = "caught_up";
  for (const auto& [tp, progress] : group.partitions) {
    if (!progress.lag) return "unknown";
    if (!progress.next_record) continue;
    const bool is_at_work = progress.lag_seconds.value_or(threshold) < threshold ||
                            progress.knows_commit_time || progress.trend.consumed > 0;
    if (!is_at_work) return "unknown";
    health = "behind";
  }
  return health;
}

}  // namespace gneiss::server::console
