// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "server/base/principal.h"

namespace gneiss::server {

// ON THE WIRE: never renumber.
enum class GroupEventKind : std::int8_t {
  kJoined = 0,
  kRejoined = 1,  // a process that had been a member, and has not restarted
  kLeft = 2,
  kRebalance = 3,
  kCommitRejected = 4,
};

struct GroupEvent {
  GroupEventKind kind;
  TimestampMs time = 0;  // of the last of `count` equal ones in a row
  std::string member_id{};
  std::string detail{};
  std::int32_t count = 1;
};

struct GroupClient {
  std::string member_id;
  std::string client_id{};
  std::string host{};
  std::uint16_t port = 0;
  Principal principal{};
};

// What a group's coordinator remembers for the console. It is bounded, and only in memory.
struct GroupActivity {
  static constexpr std::size_t kEventsMax = 30;
  static constexpr std::size_t kClientsMax = 20;
  static constexpr std::size_t kTopicsMax = 50;

  std::vector<GroupEvent> events;    // oldest first
  std::vector<GroupClient> clients;  // the last to join, also those that have left
  std::vector<std::string> last_subscription;
  TimestampMs advanced_at = kNoTimestamp;  // when a commit last raised an offset
  bool is_self_assigned = false;           // that commit came from no member

  void Add(GroupEventKind kind, TimestampMs now, std::string_view member_id,
           std::string_view detail);
  // `is_new`: a membership begins. Otherwise a member repeats or changes its subscription.
  void NoteJoin(GroupClient client, bool is_new, const std::vector<std::string>& topics,
                TimestampMs now);
};

}  // namespace gneiss::server
