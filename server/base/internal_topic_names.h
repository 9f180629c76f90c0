// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace gneiss::server {

inline constexpr char kOffsetsTopic[] = "__consumer_offsets";
inline constexpr char kTransactionTopic[] = "__transaction_state";
inline constexpr char kShareStateTopic[] = "__share_group_state";

}  // namespace gneiss::server
