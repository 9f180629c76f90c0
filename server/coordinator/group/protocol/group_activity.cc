// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/protocol/group_activity.h"

#include <algorithm>
#include <limits>
#include <ranges>
#include <utility>

#include "protocol/base/utf8.h"

namespace gneiss::server {
namespace {

std::string ActivityText(std::string_view text) {
  constexpr std::size_t kBytesMax = 300;
  return std::string(Utf8Prefix(text, kBytesMax));
}

}  // namespace

void GroupActivity::Add(GroupEventKind kind, TimestampMs now, std::string_view member_id,
                        std::string_view detail) {
  GroupEvent event{kind, now, ActivityText(member_id), ActivityText(detail)};
  if (kind == GroupEventKind::kCommitRejected && !events.empty() && events.back().kind == kind &&
      events.back().member_id == event.member_id && events.back().detail == event.detail) {
    event.count += std::min(events.back().count, std::numeric_limits<std::int32_t>::max() - 1);
    events.pop_back();
  }
  if (events.size() == kEventsMax) events.erase(events.begin());
  events.push_back(std::move(event));
}

void GroupActivity::NoteJoin(GroupClient client, bool is_new,
                             const std::vector<std::string>& topics, TimestampMs now) {
  is_self_assigned = false;
  last_subscription.clear();
  for (const std::string& topic : topics | std::views::take(kTopicsMax))
    last_subscription.push_back(ActivityText(topic));
  client.member_id = ActivityText(client.member_id);
  client.client_id = ActivityText(client.client_id);
  const bool had_id = std::erase_if(clients, [&](const GroupClient& one) {
                        return one.member_id == client.member_id;
                      }) > 0;
  const bool had_connection = std::ranges::any_of(clients, [&](const GroupClient& one) {
    return one.port == client.port && one.host == client.host && one.client_id == client.client_id;
  });
  if (is_new) {
    Add(had_id || had_connection ? GroupEventKind::kRejoined : GroupEventKind::kJoined, now,
        client.member_id, "");
  }
  if (clients.size() == kClientsMax) clients.erase(clients.begin());
  clients.push_back(std::move(client));
}

}  // namespace gneiss::server
