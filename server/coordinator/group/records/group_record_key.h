// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/coordinator/runtime/coordinator_record.h"

namespace gneiss::server {

// Identifies one of a group's records in __consumer_offsets, other than an offset. In memory only.
struct GroupRecordKey {
  std::string_view type;  // the group type that defines the other fields; a constant
  int kind = 0;
  std::string name{};  // such as a member id

  auto operator<=>(const GroupRecordKey&) const = default;
};
using GroupRecordKeys = std::set<GroupRecordKey>;

struct EncodedChanges {
  std::vector<CoordinatorRecord> records;
  // Facts that no record of the given size can hold are left out. What has gone and has such a name
  // was never written, and needs none.
  bool is_whole = true;
};

}  // namespace gneiss::server
