// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/messages/delete_share_group_state.h"
#include "protocol/messages/initialize_share_group_state.h"
#include "protocol/messages/read_share_group_state.h"
#include "protocol/messages/read_share_group_state_summary.h"
#include "protocol/messages/write_share_group_state.h"
#include "server/coordinator/share/state/share_state.h"

namespace gneiss::server {

// A partition's entry in a request or response of APIs 83 to 87 has a subset of ShareState.

template <class From, class To>
void CopyCommonStateFields(const From& from, To& to) {
  if constexpr (requires { to.state_epoch = from.state_epoch; }) to.state_epoch = from.state_epoch;
  if constexpr (requires { to.leader_epoch = from.leader_epoch; }) {
    to.leader_epoch = from.leader_epoch;
  }
  if constexpr (requires { to.start_offset = from.start_offset; }) {
    to.start_offset = from.start_offset;
  }
  if constexpr (requires { to.delivery_complete_count = from.delivery_complete_count; }) {
    to.delivery_complete_count = from.delivery_complete_count;
  }
  if constexpr (requires { to.state_id = from.state_id; }) {
    to.log_epoch = from.log_epoch;
    to.state_id = from.state_id;
  }
  if constexpr (requires { to.truncate_at = from.truncate_at; }) to.truncate_at = from.truncate_at;
  if constexpr (requires { to.if_absent = from.if_absent; }) to.if_absent = from.if_absent;
}

template <class Entry>
ShareState ShareStateFromWire(const Entry& entry) {
  ShareState state;
  CopyCommonStateFields(entry, state);
  if constexpr (requires { entry.state_batches; }) {
    CopyStateBatches(entry.state_batches, state.batches);
  }
  return state;
}

template <class Entry>
void ShareStateToWire(const ShareState& state, Entry& entry) {
  CopyCommonStateFields(state, entry);
  if constexpr (requires { entry.state_batches; }) {
    CopyStateBatches(state.batches, entry.state_batches);
  }
}

}  // namespace gneiss::server
