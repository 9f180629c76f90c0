// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "server/admin/console/overview/log_bounds.h"
#include "server/coordinator/group/protocol/group_activity.h"

// A group of any type, in one form.
namespace gneiss::server::console {

struct MemberView {
  std::string id;
  std::optional<std::string> instance_id{};
  std::string client_id{};
  std::string host{};
  std::set<TopicPartition> assignment{};
  bool is_reconciling = false;  // its epoch is behind the assignment epoch
  std::vector<std::string> subscription{};
  std::string subscription_pattern{};
};

// A present or former member, as the coordinator remembers it.
struct ClientView {
  std::string name;  // its client id and host
  std::set<std::string> denied_topics{};
};

struct EventView {
  GroupEventKind kind;
  double age_seconds = 0;
  std::string member_id{};
  std::string detail{};
  std::int32_t count = 1;
};

// What has happened to a partition while its lag has kept reaching new peaks.
struct LagTrend {
  double seconds = 0;
  std::int64_t produced = 0;
  std::int64_t consumed = 0;
};

// The transaction that starts at a partition's last stable offset.
struct BlockingTransaction {
  std::int64_t producer_id = -1;
  std::string transactional_id{};  // empty if no coordinator reports it to the caller
  double open_seconds = 0;
  std::int32_t timeout_ms = 0;  // known with the id
};

// A group's progress in one partition.
struct PartitionProgress {
  std::vector<std::size_t> members{};  // indexes in GroupView::members
  std::optional<std::int64_t> committed{};
  std::optional<LogBounds> log{};
  std::optional<std::int64_t> lag{};  // without a committed offset: from the log start offset
  std::optional<double> lag_seconds{};
  // The first unconsumed offset that is not known to be a marker or aborted. None: caught up.
  std::optional<std::int64_t> next_record{};
  double stalled_seconds = 0;      // how long records have waited at this offset, at least
  bool knows_commit_time = false;  // otherwise they may have waited for much longer
  std::optional<BlockingTransaction> transaction{};
  LagTrend trend{};

  // Without a committed offset the member's position is unknown, and may be there.
  bool IsAtOpenTransaction() const {
    return log && log->last_stable < log->high_watermark &&
           (!committed || next_record == log->last_stable);
  }
};

struct GroupView {
  std::string name;
  std::string type{};  // as in ListGroups, in lower case
  std::string state{};
  BrokerId coordinator{-1};
  bool is_described = false;  // otherwise only the fields above and `error` are set
  std::string error{};
  std::string assignor{};
  // False for protocols such as Connect's, and if ACLs hide some of the assigned topics.
  bool has_full_assignment = true;
  std::vector<MemberView> members{};
  std::map<TopicPartition, PartitionProgress> partitions{};
  std::set<std::string> missing_topics{};  // that members subscribe to

  // From the coordinator's GroupActivity. Empty if that is a Java broker.
  std::vector<EventView> events{};              // oldest first
  std::map<std::string, ClientView> clients{};  // by member id
  std::optional<double> advance_age_seconds{};
  bool is_self_assigned = false;  // the group is empty, and commits advance its offsets
};

}  // namespace gneiss::server::console
