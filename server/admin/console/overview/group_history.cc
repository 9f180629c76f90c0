// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/overview/group_history.h"

#include <algorithm>
#include <limits>
#include <ranges>
#include <vector>

#include "protocol/base/utf8.h"

namespace gneiss::server::console {
namespace {

constexpr double kEver = std::numeric_limits<double>::infinity();
constexpr double kCommitIntervalSeconds = 6;  // above the default
constexpr double kRecentEventSeconds = 30;
constexpr double kChurnRoundSecondsMax = 900;

using EventList = std::vector<const EventView*>;  // oldest first

std::string ClientName(const GroupView& group, const std::string& member_id) {
  const auto client = group.clients.find(member_id);
  return client != group.clients.end() ? client->second.name : MendedUtf8(member_id, 200);
}

// The events of a kind that are younger than `seconds`, by client.
std::map<std::string, EventList> EventsByClient(const GroupView& group, GroupEventKind kind,
                                                double seconds) {
  std::map<std::string, EventList> by_client;
  for (const EventView& event : group.events) {
    if (event.kind == kind && event.age_seconds < seconds)
      by_client[ClientName(group, event.member_id)].push_back(&event);
  }
  return by_client;
}

// Whether there are so many rounds, and the next is not overdue. Events within a second are one
// round: several members may have the same client id and host.
bool KeepsRecurring(const EventList& events, std::size_t rounds_min) {
  std::size_t rounds = 1;
  double gap = 0;
  for (std::size_t i = 1; i < events.size(); ++i) {
    const double apart = events[i - 1]->age_seconds - events[i]->age_seconds;
    if (apart < 1) continue;
    gap = apart;
    rounds = gap > kChurnRoundSecondsMax ? 1 : rounds + 1;
  }
  return !events.empty() && rounds >= rounds_min &&
         events.back()->age_seconds < std::max(kRecentEventSeconds, 2 * gap);
}

std::int64_t RejectedCommits(const GroupView& group, double seconds) {
  std::int64_t count = 0;
  for (const EventView& event : group.events) {
    if (event.kind == GroupEventKind::kCommitRejected && event.age_seconds < seconds)
      count += event.count;
  }
  return count;
}

std::string TimesText(std::int64_t count) {
  return count == 1 ? "once" : std::to_string(count) + " times";
}

GroupProblem ChurnProblem(const GroupView& group, const std::string& what, const EventList& events,
                          std::string_view advice) {
  const double seconds = events.front()->age_seconds;
  const std::int64_t rejected = RejectedCommits(group, seconds + kRecentEventSeconds);
  return {"repeated_rebalances",
          "Member " + what + " " + TimesText(std::ssize(events)) + " in the last " +
              DurationText(seconds + 1) + ", and each time the group rebalances." +
              (rejected > 0 ? " A commit was rejected " + TimesText(rejected) + "." : ""),
          advice};
}

}  // namespace

std::string_view EventKindName(GroupEventKind kind) {
  constexpr std::string_view kNames[] = {"joined", "rejoined", "left", "rebalance",
                                         "commit_rejected"};
  const auto index = static_cast<std::uint8_t>(kind);
  return index < std::size(kNames) ? kNames[index] : "unknown";
}

std::string EventText(const GroupView& group, const EventView& event) {
  const std::string name = ClientName(group, event.member_id);
  const std::string detail = event.detail.empty() ? "" : " (" + MendedUtf8(event.detail, 300) + ")";
  if (event.kind == GroupEventKind::kRebalance) return "The group began to rebalance" + detail;
  if (event.kind != GroupEventKind::kCommitRejected)
    return "Member " + name + " " + std::string(EventKindName(event.kind)) + detail;
  return "A commit of " + (name.empty() ? "a client outside the group" : "member " + name) +
         " was rejected " + TimesText(event.count) + detail;
}

std::string LastMemberId(const GroupView& group) {
  for (const EventView& event : std::views::reverse(group.events)) {
    if (event.kind <= GroupEventKind::kLeft) return event.member_id;
  }
  return "";
}

std::string LastDepartureText(const GroupView& group) {
  if (group.is_self_assigned) {
    return " A client that is no member last advanced its offsets " +
           DurationText(group.advance_age_seconds.value_or(0)) + " ago.";
  }
  for (const EventView& event : std::views::reverse(group.events)) {
    if (event.kind == GroupEventKind::kCommitRejected) continue;
    return " " + EventText(group, event) + " " + DurationText(event.age_seconds) + " ago.";
  }
  return "";
}

std::optional<GroupProblem> DiagnoseHistory(const GroupView& group) {
  const double idle = group.advance_age_seconds.value_or(kEver);
  const auto waits = [](const auto& entry) {
    return entry.second.next_record &&
           entry.second.lag_seconds.value_or(kEver) > kCommitIntervalSeconds;
  };
  if (std::ranges::none_of(group.partitions, waits)) return std::nullopt;
  const bool has_rejection = RejectedCommits(group, idle) > 0;
  for (const auto& [client, events] : EventsByClient(group, GroupEventKind::kRejoined, kEver)) {
    if (!KeepsRecurring(events, has_rejection ? 1 : 2)) continue;
    return ChurnProblem(
        group, client + " has lost its membership and rejoined", events,
        "Its processing probably exceeds max.poll.interval.ms. Raise that, or lower "
        "max.poll.records. Long pauses of the process or the network have the same effect.");
  }
  if (group.type == "share") return std::nullopt;  // it has no commits
  for (auto& [client, events] : EventsByClient(group, GroupEventKind::kJoined, idle)) {
    // Members that are still there show growth, not restarts.
    std::erase_if(events, [&group, last = events.back()](const EventView* event) {
      return event != last &&
             std::ranges::count(group.members, event->member_id, &MemberView::id) > 0;
    });
    if (!KeepsRecurring(events, 3)) continue;
    return ChurnProblem(group, client + " has committed nothing new, but started", events,
                        "It may fail on the record at the committed offset. Check that record and "
                        "the member's log.");
  }
  const std::int64_t rejected = RejectedCommits(group, std::min(idle, kRecentEventSeconds));
  if (rejected < 3) return std::nullopt;
  return GroupProblem{
      "commits_rejected",
      "A commit was rejected " + TimesText(rejected) + ", and none has advanced an offset since.",
      "The client has lost its membership, shares its group.instance.id, or uses assign() in a "
      "group that has members."};
}

}  // namespace gneiss::server::console
