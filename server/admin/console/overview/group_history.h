// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "server/admin/console/overview/group_diagnosis.h"

// What a group's recent events say about it.
namespace gneiss::server::console {

std::string_view EventKindName(GroupEventKind kind);
// A sentence without its full stop.
std::string EventText(const GroupView& group, const EventView& event);
// The member that last joined or left; empty if it is unknown.
std::string LastMemberId(const GroupView& group);
// For an empty group: a space and a sentence on who left and when, if that is known.
std::string LastDepartureText(const GroupView& group);
// Members that keep losing their membership, or commits that keep being rejected.
std::optional<GroupProblem> DiagnoseHistory(const GroupView& group);

}  // namespace gneiss::server::console
